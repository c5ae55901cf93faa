/** Installs the client's tarball in an empty project, and uses it from every supported runtime. */
import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { gzipSync } from "node:zlib";
import { Member, mustRun, ours, ROOT, scratch } from "@etcd-ts/harness";
import { build } from "esbuild";

const BUN = `@oven/bun-${process.platform}-${process.arch.replace("arm64", "aarch64")}`;
const DENO = `@deno/${process.platform}-${process.arch}${process.platform === "linux" ? "-glibc" : ""}`;
const TOOLS = [
  "@arethetypeswrong/cli@0.18.5",
  "publint@0.3.25",
  "typescript@5.9.3",
  "zod@4",
  `${BUN}@1.5.0`,
  `${DENO}@2.9.6`,
];
const BROWSER_GZIP_BYTES_MAX = 48 * 1024;

const smokeTest = (endpoint: string) => `
  connect({ endpoints: "${endpoint}", timeoutMs: 60000 }).then(async (etcd) => {
    const watch = etcd.watch({ prefix: "clé" });
    await watch.ready;
    await etcd.withLock("lock", (lock) => etcd.put("clé", "✓", { guard: lock }));
    const { value } = await watch.next();
    await etcd.close();
    console.log(value.events[0].value);
  });`;

test("the client's tarball", async (t) => {
  const directory = scratch();
  const project = join(directory, "project");
  mkdirSync(project);
  const env = { ...process.env, DENO_NO_UPDATE_CHECK: "1" };
  const run = (program: string, ...args: string[]) => mustRun(program, args, { cwd: project, env });
  const node = (...args: string[]) => run(process.execPath, ...args);
  const tool = (path: string, ...args: string[]) => run(join(project, "node_modules", path), ...args);
  const install = (...names: string[]) =>
    run("npm", "install", "--prefer-offline", "--ignore-scripts", "--no-audit", ...names);
  const write = (name: string, text: string) => writeFileSync(join(project, name), text);

  const tarball = (await node(...process.execArgv, join(ROOT, "dev/tools/src/client/pack.ts"))).trim();
  write("package.json", "{}");
  await install(tarball);
  assert.deepEqual(readdirSync(join(project, "node_modules")), [".package-lock.json", "@etcd-ts"]);
  await install(...TOOLS);
  const { clientUrl } = await Member.startIn(t, { program: ours("etcd") });
  write("main.mjs", `import { connect } from "@etcd-ts/client"; ${smokeTest(clientUrl)}`);
  write("main.cjs", `const { connect } = require("@etcd-ts/client"); ${smokeTest(clientUrl)}`);
  const bundle = { entryPoints: [join(project, "main.mjs")], bundle: true, minify: true };

  await t.test("the client package has no native code, and needs only portable built-ins", () => {
    const code = readFileSync(join(project, "node_modules/@etcd-ts/client/node.js"), "utf8");
    assert.equal(/koffi|createRequire|node:(worker_threads|child_process)/.exec(code)?.[0], undefined);
  });

  await t.test("the reference of the client package has no internal members", () => {
    const reference = readFileSync(join(project, "node_modules/@etcd-ts/client/API.md"), "utf8");
    assert.equal(
      /ErrorRow|get status|property-isunsent|callsMax|bytesReceived|another\(/.exec(reference)?.[0],
      undefined,
    );
  });

  for (const [name, start] of Object.entries({
    import: () => node("main.mjs"),
    require: () => node("main.cjs"),
    "require, as CommonJS": () => node("--no-experimental-require-module", "main.cjs"),
    Bun: () => tool(`${BUN}/bin/bun`, "main.mjs"),
    Deno: () => tool(`${DENO}/deno`, "run", "--allow-net", "--allow-env", "main.mjs"),
  }))
    await t.test(`the client package works with ${name}`, async () => assert.equal(await start(), "✓\n"));

  await t.test("the client package prints its errors under their documented names", async () => {
    const script = 'new (require("@etcd-ts/client").WatchGapError)("compacted", 1)';
    assert.match(await node("--print", script), /^WatchGapError: /);
  });

  await t.test("the client package works as a single file outside the project", async () => {
    const outfile = join(directory, "bundle.mjs");
    await build({ ...bundle, platform: "node", format: "esm", outfile });
    assert.equal(await node(outfile), "✓\n");
  });

  await t.test("the client package bundles small for browsers, and runs with web globals only", async (t) => {
    const { text } = (await build({ ...bundle, platform: "browser", write: false })).outputFiles[0]!;
    t.diagnostic(`${text.length} bytes, ${gzipSync(text).length} with gzip`);
    assert.ok(gzipSync(text).length < BROWSER_GZIP_BYTES_MAX);
    const web = {
      fetch,
      URL,
      AbortController,
      TextEncoder,
      TextDecoder,
      atob,
      btoa,
      crypto,
      performance,
      setTimeout,
      clearTimeout,
    };
    assert.equal(await new Promise((log) => runInNewContext(text, { ...web, console: { log } })), "✓");
  });

  await t.test("the README compiles as strict TypeScript without @types/node, and runs", async () => {
    const readme = readFileSync(join(ROOT, "packages/client/README.md"), "utf8");
    const code = [...readme.matchAll(/^```ts\n(.*?)^```/gms)].map(([, block]) => block).join("");
    write(
      "readme.mts",
      code.replace("127.0.0.1:2379", clientUrl).replaceAll('from "etcd-ts', 'from "@etcd-ts/client'),
    );
    write(
      "wrong.cts",
      `import { createClient } from "@etcd-ts/client/browser";\n// @ts-expect-error\ncreateClient().put("a", 1);`,
    );
    const compilerOptions = {
      strict: true,
      exactOptionalPropertyTypes: true,
      module: "nodenext",
      target: "es2022",
      types: [],
    };
    write("tsconfig.json", JSON.stringify({ compilerOptions }));
    await tool(".bin/tsc");
    assert.match(await node("readme.mjs"), /^hello\n/);
  });

  await t.test("the types of the client package and of etcd-ts are interchangeable", async () => {
    await node(...process.execArgv, join(ROOT, "dev/tools/src/build/main.ts"), "--types");
    symlinkSync(ROOT, join(project, "node_modules/etcd-ts"));
    const names = [
      "Etcd",
      "Store<number>",
      "Session",
      "Lock",
      "Election<string>",
      "RequestError",
      "ConnectOptions",
    ];
    const pairs = names.map(
      (name, i) => `export const f${i} = (a: A.${name}, b: B.${name}): [B.${name}, A.${name}] => [a, b];`,
    );
    write(
      "both.mts",
      `import type * as A from "@etcd-ts/client"; import type * as B from "etcd-ts";\n${pairs.join("\n")}`,
    );
    await tool(".bin/tsc", ..."--noEmit --strict --module nodenext --target es2022 both.mts".split(" "));
  });

  await t.test("publint and attw find no problem", async () => {
    await tool(".bin/publint", "run", "--strict", tarball);
    await tool(".bin/attw", tarball);
  });
});
