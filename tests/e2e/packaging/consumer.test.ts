/**
 * Uses the tarball as an application does: from strict TypeScript and from three test runners.
 * The tools are installed into the temporary project, so that a checkout does not need them.
 */
import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { Member, ours, ROOT, runCommand } from "@etcd-ts/harness";
import { parse } from "acorn";

const TOOLS = [
  "@arethetypeswrong/cli@0.18.5",
  "@opentelemetry/api@1",
  "@opentelemetry/sdk-trace-node@2",
  "@types/node@20.19.43",
  "jest@30.5.2",
  "publint@0.3.25",
  "typescript@5.9.3",
  "vitest@3.2.7",
];

const SCENARIO = `async () => {
  const server = await startEtcd();
  const etcd = server.client();
  await etcd.put("k", "v");
  await server.kill();
  await server.start();
  expect((await etcd.get("k")).value).toBe("v");
  await server.close();
  await expect(startEtcd({ flags: { unknown: 1 } })).rejects.toBeInstanceOf(TypeError);
}, 120000`;

const project = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
let tarball: string;

async function run(program: string, ...args: string[]): Promise<string> {
  const { NODE_TEST_CONTEXT: _, ...env } = process.env as Record<string, string>; // No value is undefined.
  const { code, stdout, stderr } = await runCommand(program, args, { cwd: project, env });
  assert.equal(code, 0, stdout + stderr);
  return stdout;
}

const tool = (name: string, ...args: string[]) => run(join(project, "node_modules/.bin", name), ...args);
const write = (name: string, text: string) => writeFileSync(join(project, name), text);

before(async () => {
  write("package.json", "{}");
  tarball = `./${(await run("npm", "pack", "--silent", "--ignore-scripts", ROOT)).trim()}`;
  await run("npm", "install", "--prefer-offline", "--ignore-scripts", "--no-audit", tarball, ...TOOLS);
});
after(() => rmSync(project, { recursive: true }));

test("the package works in Jest, by require, with fake timers", async () => {
  write(
    "jest.test.js",
    `const { startEtcd } = require("etcd-ts"); jest.useFakeTimers(); test("etcd", ${SCENARIO});`,
  );
  await tool("jest", "--transform={}", "jest.test.js");
});

test("the package works in Vitest, by import, with fake timers, in processes and in threads", async () => {
  write(
    "vitest.test.js",
    `import { startEtcd } from "etcd-ts"; vi.useFakeTimers(); test("etcd", ${SCENARIO});`,
  );
  for (const pool of ["forks", "threads"])
    await tool("vitest", "run", "--globals", `--pool=${pool}`, "vitest.test.js");
});

test("the guide's examples compile as strict TypeScript, and run", async () => {
  const guide = ["README.md", "README.zh.md", "docs/guides/embedding.md"]
    .map((path) => readFileSync(join(ROOT, path), "utf8"))
    .join("");
  const examples = [...guide.matchAll(/```ts\n(.*?)```/gs)].map(([, code], i) => {
    write(`example-${i}.mts`, code!);
    return `example-${i}`;
  });
  assert.ok(examples.length > 0);
  write(
    "typo.cts",
    `import { startEtcd } from "etcd-ts";\n// @ts-expect-error\nstartEtcd({ flags: { "max-wal": 1 } });`,
  );
  await tool(
    "tsc",
    ..."--strict --module nodenext --target es2022 --lib es2022 --types node typo.cts".split(" "),
    ...examples.map((name) => `${name}.mts`),
  );
  for (const name of examples) await run(process.execPath, `${name}.mjs`);
});

test("the README's example runs without a compiler, and exits", async () => {
  const [, code] = /```ts\n(.*?)```/s.exec(readFileSync(join(ROOT, "README.md"), "utf8"))!;
  // A recent Node accepts syntax that the oldest supported one rejects.
  parse(code!, { ecmaVersion: 2022, sourceType: "module" });
  write("example.mjs", code!);
  assert.match(await run(process.execPath, "example.mjs"), /key: 'visits',\s+value: '1'/);
});

test("every installed example prints what its closing comment says", async (t) => {
  const { clientUrl } = await Member.startIn(t, { program: ours("etcd") });
  const directory = join(project, "node_modules/etcd-ts/examples");
  for (const name of readdirSync(directory).filter((name) => name.endsWith(".js")))
    await t.test(name, async () => {
      const path = join(directory, name);
      const output = await run("env", `ETCD_ENDPOINTS=${clientUrl}`, process.execPath, path);
      const expected = readFileSync(path, "utf8").split("// Output:\n")[1];
      if (name.endsWith(".test.js")) assert.match(output, /pass 1/);
      else assert.equal(output, expected?.replace(/^\/\/ /gm, ""));
    });
});

test("the entry point etcd-ts/raw has the protocol's enums and decoders", async () => {
  const code =
    'import { Code, decodeEvent } from "etcd-ts/raw"; console.log(Code.NotFound, typeof decodeEvent);';
  assert.equal(await run(process.execPath, "--input-type=module", "-e", code), "5 function\n");
});

test("publint and attw find no problem", async () => {
  await tool("publint", "run", "--strict", tarball);
  await tool("attw", tarball);
});
