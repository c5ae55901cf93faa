import assert from "node:assert/strict";
import { test } from "node:test";
import { Router } from "@etcd-ts/grpc";
import type { Passwords } from "../auth/passwords.ts";
import { addMethods } from "../rpc/admission.ts";
import { LoneMember } from "../testing/lone-member.ts";
import { methodTable } from "./method-table.ts";

const STATE = ["store", "lessor", "alarms", "auth", "logins", "membership", "headers", "backend"];

test("no service caches state that a snapshot installation replaces", () => {
  const kept: string[] = [];
  const member = new Proxy(new LoneMember().member, {
    get(target, name) {
      if (STATE.includes(String(name))) kept.push(String(name));
      return Reflect.get(target, name, target);
    },
  });
  addMethods(new Router(), methodTable({ member, passwords: {} as Passwords }), { member });
  assert.deepEqual(kept, []);
});
