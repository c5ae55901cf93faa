import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32cUpdate, SeededRandom, utf8Bytes } from "@etcd-ts/base";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { packRevision, RecordHash } from "./database-hash.ts";
import { InlineStorage } from "./inline-storage.ts";
import { PagedBackend } from "./paged-backend.ts";
import { encodeRecordKey } from "./record-key.ts";

test("the hash of records is right whichever are left out, also in leaves of several pages", () => {
  const random = new SeededRandom(1);
  const storage = InlineStorage.open(new FaultyDisk(), "/db", { sync: false })!;
  const backend = new PagedBackend(storage.opened, { cacheBytesMax: 1 << 20 });
  const values = Array.from({ length: 1500 }, (_, i) => new Uint8Array(3000 + random.below(6000)).fill(i));
  backend.beginEntry();
  for (const [i, value] of values.entries()) backend.putRecord(i + 1, 0, false, value, 0, value.length);
  backend.endEntry(1, 1);
  backend.onCommitted(storage.commit(backend.takeBatch(true)!));
  const root = backend.pinCommitted();

  for (const oneIn of [1, 2, 5, 20, 100]) {
    const except: number[] = [];
    let expected = crc32cUpdate(0, utf8Bytes("key"));
    for (const [i, value] of values.entries()) {
      if (random.below(oneIn) > 0) except.unshift(packRevision(i + 1, 0));
      else expected = crc32cUpdate(crc32cUpdate(expected, encodeRecordKey(i + 1, 0, false)), value);
    }
    const revision = values.length;
    const options = {
      revision,
      compactRevision: revision,
      superseded: Float64Array.from(except),
      raisedRevision: 0,
    };
    const job = new RecordHash(storage.reader, root, options);
    while (!job.run());
    assert.equal(job.hash, expected, `one record in ${oneIn}`);
  }
});
