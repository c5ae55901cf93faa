/** `NODE_EXTRA_CA_CERTS` applies to S3, and to providers of credentials, which use another agent. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { Member, ours, scratch } from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";

for (const isTrusted of [true, false]) {
  const outcome = isTrusted ? "trusts a CA in" : "rejects a CA that is not in";
  test(`a member's backup ${outcome} NODE_EXTRA_CA_CERTS, also for its credentials`, async (t) => {
    const authority = new TestAuthority("s3");
    const credentials = {
      AccessKeyId: "ID",
      SecretAccessKey: "s",
      Token: "t",
      Expiration: "2100-01-01T00:00:00Z",
    };
    const services = new Set<string>();
    const server = createServer(
      authority.issue({ names: ["127.0.0.1"], usage: "both" }),
      (request, response) => {
        const isS3 = request.url !== "/credentials";
        services.add(isS3 ? "s3" : "credentials");
        response.writeHead(isS3 ? 403 : 200).end(isS3 ? "" : JSON.stringify(credentials));
      },
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.after(() => void server.close());
    const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const file = join(scratch(), "ca.pem");
    writeFileSync(file, (isTrusted ? authority : new TestAuthority("other")).cert);
    const member = await Member.startIn(t, {
      program: ours("etcd"),
      env: {
        NODE_EXTRA_CA_CERTS: file,
        HOME: scratch(),
        AWS_ACCESS_KEY_ID: "",
        AWS_CONTAINER_CREDENTIALS_FULL_URI: `${url}/credentials`,
      },
    });
    // A first start would fail without the archive.
    await member.stop();
    member.flags.push(`--backup-url=s3://bucket?endpoint=${url}`);
    await member.start();
    await member.logged("backup failed");
    assert.deepEqual([...services], isTrusted ? ["credentials", "s3"] : []);
  });
}
