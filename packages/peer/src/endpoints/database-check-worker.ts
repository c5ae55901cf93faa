/** Checks every page of a received database. Posts the first problem, or undefined. */

import { parentPort, workerData } from "node:worker_threads";
import { checkDatabase, RealDisk } from "@etcd-ts/storage";

const { problems, records } = checkDatabase(new RealDisk(), workerData as string);
parentPort!.postMessage(problems[0]?.text ?? (records === 0 ? "the database is empty" : undefined));
