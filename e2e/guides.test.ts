/**
 * Runs the commands in the guides exactly as they are written. Blocks marked `sh` are only run; for
 * blocks marked `console` the output is also compared. One of the tests below runs each such block
 * of the documents.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { before, describe, test } from "node:test";
import { ROOT, upstream, withoutUpstream } from "@etcd-ts/harness";
import { preparePackage, runInSandbox, withoutSandbox } from "./sandbox.ts";

interface Block {
  readonly kind: string;
  readonly text: string;
}

const DOCUMENTS = ["README.md", "README.zh.md", "docs/OPERATIONS.md"];
const REPAIRS = [
  ["docs/OPERATIONS.md", "Recovering from NOSPACE"],
  ["README.zh.md", "备份、恢复、空间不足"],
] as const;
const skip = withoutSandbox();
const run = new Set<string>();

/** The blocks to run below a heading. */
function blocksOf(document: string, heading: string): Block[] {
  run.add(`${document}: ${heading}`);
  const blocks = allBlocks(document).get(heading);
  assert.ok(blocks !== undefined, `${document} has nothing to run below "${heading}"`);
  return blocks;
}

function allBlocks(document: string): Map<string, Block[]> {
  const found = new Map<string, Block[]>();
  const text = readFileSync(join(ROOT, document), "utf8");
  let heading = "";
  for (const [, title, kind, body] of text.matchAll(/^#+ (.+)$|^```(sh|console)\n([\s\S]*?)^```$/gm)) {
    if (title !== undefined) heading = title;
    else found.set(heading, [...(found.get(heading) ?? []), { kind: kind!, text: body! }]);
  }
  return found;
}

function scriptOf(document: string, heading: string): string {
  return blocksOf(document, heading)
    .map(({ text }) => text)
    .join("\n");
}

async function mustRun(script: string, programs = join(ROOT, "bin")): Promise<string> {
  const PATH = `${programs}:${join(ROOT, "bin")}:${process.env.PATH}`;
  const { code, stdout, stderr } = await runInSandbox(script, { PATH, ETCD: join(ROOT, "bin", "etcd") });
  assert.equal(code, 0, `${stdout}\n${stderr}`);
  return stdout;
}

/**
 * Starts a member on the default ports. Its data is in the temporary directory, which is also the
 * place for the guide's own files.
 */
function withMember(flags: string, body: string): string {
  return `cd "$SCRATCH"
    "$ETCD" --data-dir m.etcd ${flags} 2> log &
    wait_for "ready to serve client requests" log
    ${body}
    kill %1; wait %1 || true`;
}

const TOOLS = [
  { name: "ours", programs: join(ROOT, "bin"), missing: skip },
  {
    name: "upstream's",
    programs: dirname(upstream("etcdctl")),
    missing: skip || withoutUpstream("etcdctl", "etcdutl"),
  },
];

for (const { name, programs, missing } of TOOLS)
  describe(`with ${name} tools`, { skip: missing }, () => {
    for (const [document, heading] of REPAIRS)
      test(`the repair of NOSPACE in ${document} repairs`, async () => {
        const fill = `while head -c 1000000 /dev/zero | etcdctl put big; do :; done 2> refused
        grep -q "database space exceeded" refused`;
        const after = `etcdctl put after repair
        etcdctl endpoint status -w json | grep -o '"dbSize":[0-9]*'`;
        const repair = scriptOf(document, heading);
        const script = withMember("--quota-backend-bytes=5000000", `${fill}\n${repair}\n${after}`);
        const printed = await mustRun(script, programs);
        assert.match(printed, /\nOK\n"dbSize":\d+\n$/);
        // One value of a megabyte is left, and unused space for growth.
        assert.ok(Number(/(\d+)\n$/.exec(printed)?.[1]) < 3_000_000, printed);
      });

    test("a backup is restored", async () => {
      const guide = scriptOf("docs/OPERATIONS.md", "Backup and restore");
      const script = `${withMember("", `etcdctl put key kept\n${guide}`)}
        "$ETCD" --data-dir new.etcd --name m1 2> log.new &
        wait_for "ready to serve client requests" log.new
        etcdctl get key`;
      assert.match(await mustRun(script, programs), /\nkey\nkept\n$/);
    });
  });

for (const [document, heading] of [
  ["README.md", "Start it"],
  ["README.zh.md", "启动"],
] as const)
  test(`the first steps of ${document} print what it says`, { skip }, async () => {
    const [block] = blocksOf(document, heading);
    const commands = block!.text.split("\n").filter((line) => line.startsWith("$ "));
    const script = `npm start > "$SCRATCH/log" 2>&1 &
      wait_for "serves clients at http://localhost:2379" "$SCRATCH/log"
      ${commands.map((line) => `echo ${quoted(line)}\n${line.slice(2)}`).join("\n")}`;
    assert.equal(await mustRun(script), block!.text);
  });

describe("installing", { skip }, () => {
  before(preparePackage);

  for (const [document, heading] of [
    ["README.md", "Install it"],
    ["README.zh.md", "安装"],
    ["docs/OPERATIONS.md", "Installing"],
  ] as const)
    test(`the installation of ${document} installs`, async () => {
      const script = `${scriptOf(document, heading)}\ncd /\netcdctl version\netcd --version`;
      assert.match(await mustRun(script, "/usr/local/bin"), /\netcd Version: 3\.7\.1\n/);
    });
});

test("no block is left out", () => {
  const all = DOCUMENTS.flatMap((document) =>
    [...allBlocks(document).keys()].map((heading) => `${document}: ${heading}`),
  );
  assert.deepEqual([...run].sort(), all.sort());
});

function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
