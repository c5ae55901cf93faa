/**
 * Applies configuration changes as they happen, and keeps the last valid value after a bad edit.
 */
import { connect } from "etcd-ts";

// Any Standard Schema works here, such as Zod's `z.object({ rate: z.int() })`.
const Limits = {
  "~standard": {
    validate: (value) =>
      Number.isInteger(value?.rate) ? { value } : { issues: [{ path: ["rate"], message: "not an integer" }] },
  },
};

const etcd = await connect({ endpoints: process.env.ETCD_ENDPOINTS });
const config = etcd.namespace("examples/config/").json(Limits);
await config.put("limits", { rate: 100 });

const onInvalid = (error) => console.log(`ignored an invalid value of ${error.key}`);
for await (const update of config.follow({ key: "limits", onInvalid })) {
  const [latest] = update.type === "reset" ? update.entries : update.events;
  const { rate } = latest?.value ?? { rate: 10 };
  console.log(`rate: ${rate}`);
  if (rate === 200) break;

  // An operator makes a mistake, and corrects it.
  await config.text().put("limits", '{"rate": "fast"}');
  await config.put("limits", { rate: 200 });
}
await config.delete("limits");
await etcd.close();

// Output:
// rate: 100
// ignored an invalid value of limits
// rate: 200
