/**
 * Runs one attack in its own process: `node attacker.js URL SECONDS TITLE`. Prints how much it has
 * done.
 */
import { Attack } from "./attack.ts";
import { ATTACKS } from "./attacks.ts";

const [url, seconds, title] = process.argv.slice(2);
const attack = new Attack(url!, Number(seconds));
await ATTACKS.find((one) => one.title === title)!.run!(attack);
process.stdout.write(String(attack.count));
process.exit();
