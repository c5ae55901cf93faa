/** Runs before `npm pack`: adds the native libraries of the other platforms to the build. */
import { log } from "../command.ts";
import { placeForAllSystems } from "./native-library.ts";

placeForAllSystems(log);
