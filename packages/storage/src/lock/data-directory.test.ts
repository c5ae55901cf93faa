import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as os from "node:os";
import { after, describe, test } from "node:test";
import { DiskError } from "../disk/disk.ts";
import { RealDisk } from "../disk/real-disk.ts";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { dataDirectory, prepareDataDirectory } from "./data-directory.ts";

const home = fs.mkdtempSync(`${os.tmpdir()}/data-directory-`);
after(() => fs.rmSync(home, { recursive: true, force: true }));

describe("a data directory", () => {
  test("a data directory has upstream's layout, plus the index checkpoint", () => {
    assert.deepEqual(dataDirectory("/d/"), {
      root: "/d",
      member: "/d/member",
      wal: "/d/member/wal",
      snap: "/d/member/snap",
      database: "/d/member/snap/db",
      checkpoint: "/d/member/index-checkpoint",
    });
    assert.equal(dataDirectory("d", "/log").wal, "/log");
  });

  test("a data directory is created owner-only and checked to be writable", () => {
    const directory = dataDirectory(`${home}/made`);
    prepareDataDirectory(new RealDisk(), directory);
    assert.equal(fs.statSync(directory.snap).mode & 0o777, 0o700);
    assert.deepEqual(fs.readdirSync(directory.member), ["snap"]);
    assert.deepEqual(fs.readdirSync(directory.snap), []);
  });

  test("an unwritable data directory is reported", () => {
    const disk = new FaultyDisk();
    disk.intercept = (operation) => {
      if (operation.kind !== "create") return undefined;
      throw new DiskError("EACCES", operation.path, `open ${operation.path}: permission denied`);
    };
    assert.throws(() => prepareDataDirectory(disk, dataDirectory("/d")), {
      message: "open /d/.touch: permission denied",
    });
  });
});
