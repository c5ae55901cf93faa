import assert from "node:assert/strict";
import { test } from "node:test";
import { AssertionError, Code, codeName } from "@etcd-ts/base";
import { ProtoError } from "../wire/proto-error.ts";
import { ERRORS, type ErrorRow, errorByMessage } from "./error-table.ts";
import { describeStatus, EtcdError, statusOf, withoutCode } from "./etcd-error.ts";
import { errorsDocument, rowComments } from "./generate-docs.ts";

const rows = Object.values<ErrorRow>(ERRORS);
const comments = rowComments();
const constants = Object.entries<ErrorRow>(ERRORS).flatMap(([name, row]) =>
  comments.get(name)?.constant ? [row] : [],
);

test("the generated reference has a row for every error", () => {
  const document = errorsDocument();
  for (const error of rows) assert.ok(document.includes(`| \`${error.message}\` |`), error.message);
});

test("the error table holds the 63 constants of upstream etcd, by nominal code", () => {
  const counts: Record<string, number> = {};
  for (const error of constants) {
    const name = codeName(error.nominalCode);
    counts[name] = (counts[name] ?? 0) + 1;
  }
  assert.deepEqual(counts, {
    Canceled: 2,
    DataLoss: 1,
    DeadlineExceeded: 1,
    FailedPrecondition: 24,
    InvalidArgument: 18,
    NotFound: 2,
    OutOfRange: 3,
    PermissionDenied: 1,
    ResourceExhausted: 2,
    Unauthenticated: 1,
    Unavailable: 8,
  });
});

test("error texts are distinct and have upstream's prefixes", () => {
  assert.equal(new Set(rows.map((error) => error.message)).size, rows.length);
  for (const error of constants) assert.match(error.message, /^etcdserver: /);
});

test("two errors are sent with code Unknown, and three had another code in 3.5", () => {
  const lost = constants.filter((error) => error.code !== error.nominalCode);
  assert.deepEqual(lost, [ERRORS.tooManyRequests, ERRORS.memberNotEnoughStarted]);
  assert.ok(lost.every((error) => error.code === Code.Unknown));
  const changed = constants.filter((error) => error.codeIn35 !== error.code);
  assert.deepEqual(changed, [
    ERRORS.notCapable,
    ERRORS.notSupportedForLearner,
    ERRORS.clusterVersionUnavailable,
  ]);
});

test("an error is found by its text", () => {
  assert.equal(errorByMessage("etcdserver: key is not provided"), ERRORS.emptyKey);
  assert.equal(errorByMessage("something else"), undefined);
  assert.equal(new EtcdError(withoutCode(ERRORS.leaseNotFound)).row, ERRORS.leaseNotFound);
});

test("any exception becomes a status, but a failed assertion is rethrown", () => {
  const cause = new Error("disk on fire");
  assert.deepEqual(statusOf(new EtcdError(ERRORS.noSpace, cause)), {
    code: Code.ResourceExhausted,
    message: "etcdserver: mvcc: database space exceeded",
  });
  assert.deepEqual(statusOf(new ProtoError("cut")), { code: Code.Internal, message: "cut" });
  assert.deepEqual(statusOf(cause), { code: Code.Unknown, message: "disk on fire" });
  assert.deepEqual(statusOf("text"), { code: Code.Unknown, message: "text" });
  assert.throws(() => statusOf(new AssertionError("bug")), AssertionError);
});

test("a status is formatted as in cancel reasons", () => {
  assert.equal(
    describeStatus(ERRORS.permissionDenied),
    "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
  );
});
