/**
 * The suites of other clients, in fixed versions. `prepare` installs into the given directory,
 * unless it has done so before. `command` returns how to run the tests against one server.
 *
 * Some authors publish their suites with their packages. For the others (jetcd, the Go client),
 * this project's own programs use the package as its manual shows.
 */

import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@etcd-ts/harness";

const HERE = join(ROOT, "dev/tools/third-party-clients");

const PYTHON_TOOLS = [
  "pytest==9.0.3",
  "pytest-asyncio==1.3.0",
  "pytest-mock==3.15.1",
  "pytest-timeout==2.4.0",
];
/**
 * A test that hangs is reported by its name. On a busy machine, correct tests can take long too.
 */
const PYTEST = ["-v", "-o", "addopts=", "-p", "no:cacheprovider", "--timeout", "120"];
const PYTEST_LINE = /^\S*?(?:::\w+)*::(\w+)(?:\[.*?\])? (PASSED|FAILED|ERROR|SKIPPED)/gm;
const PROTOC = "grpcio-tools==1.86.0";

export interface Command {
  readonly file: string;
  readonly args: string[];
  readonly cwd?: string;
  readonly env?: Record<string, string>;
}

type Run = (file: string, args: string[]) => Promise<void>;

export interface Suite {
  readonly name: string;
  readonly language: string;
  readonly version: string;
  /** Programs that must be in the PATH. */
  readonly needs: string[];
  readonly serverEnv?: Record<string, string>;
  /** Finds the name and the result of each test in the output. */
  readonly line: RegExp;
  /** Why tests fail on both servers, or are left out. */
  readonly remarks?: string[];
  prepare(dir: string, run: Run): Promise<void>;
  command(dir: string, server: { host: string; port: string; toolsDir: string }): Command;
  /** Selects the output about one server. */
  part?(text: string, whose: string): string | undefined;
}

export const SUITES: Suite[] = [
  {
    name: "etcd3gw",
    language: "Python, JSON gateway",
    version: "2.7.0",
    needs: ["python3"],
    async prepare(dir, run) {
      await run("python3", ["-m", "venv", "."]);
      await run(join(dir, "bin", "pip"), [
        "install",
        "-q",
        "etcd3gw==2.7.0",
        "oslotest==6.2.0",
        ...PYTHON_TOOLS,
      ]);
    },
    command: (dir, { host, port }) => ({
      file: join(dir, "bin", "pytest"),
      args: [...PYTEST, "--pyargs", "etcd3gw.tests"],
      env: { TOOZ_TEST_HTTP_URL: `http://${host}:${port}`, TOOZ_TEST_ETCD_PORT: `${port}` },
    }),
    line: PYTEST_LINE,
  },
  {
    name: "aetcd",
    language: "Python, asyncio",
    version: "1.0.0",
    needs: ["python3", "tar"],
    async prepare(dir, run) {
      await run("python3", ["-m", "venv", "."]);
      const pip = join(dir, "bin", "pip");
      await run(pip, ["install", "-q", "aetcd==1.0.0", ...PYTHON_TOOLS]);
      await run(pip, ["download", "-q", "--no-deps", "--no-binary", "aetcd", "aetcd==1.0.0"]);
      await run("tar", ["xzf", "aetcd-1.0.0.tar.gz"]);
    },
    command: (dir, { host, port, toolsDir }) => ({
      file: join(dir, "bin", "pytest"),
      args: [...PYTEST, "--import-mode=importlib", "tests/integration"],
      cwd: join(dir, "aetcd-1.0.0"),
      env: { TEST_ETCD_HTTP_URL: `http://${host}:${port}`, PATH: `${toolsDir}:${process.env.PATH}` },
    }),
    line: PYTEST_LINE,
    remarks: [
      "`test_auth` connects to port 2379, regardless of its configuration",
      "`test_snapshot` calls `etcdctl snapshot status`, which 3.7 no longer has",
    ],
  },
  {
    name: "etcd-client",
    language: "Rust",
    version: "0.21.1",
    needs: ["cargo", "python3", "tar"],
    async prepare(dir, run) {
      await run("python3", ["-m", "venv", "."]);
      await run(join(dir, "bin", "pip"), ["install", "-q", PROTOC]);
      writeFileSync(join(dir, "protoc"), `!/bin/sh\nexec "${dir}/bin/python" -m grpc_tools.protoc "$@"\n`, {
        mode: 0o755,
      });
      await run("cargo", ["info", "--registry", "crates-io", "etcd-client@0.21.1"]);
      await unpackCrate(dir, run, "etcd-client-0.21.1");
      // The tests contain a fixed address, which is replaced.
      const settings = join(dir, "etcd-client-0.21.1", "tests", "testing.rs");
      writeFileSync(
        settings,
        readFileSync(settings, "utf8").replace('"localhost:2379"', 'env!("ETCD_ADDRESS")'),
      );
    },
    // The tests wait until tokens have expired, and log in as a user that must exist.
    serverEnv: { ETCD_AUTH_TOKEN_TTL: "2" },
    command: (dir, { host, port, toolsDir }) => ({
      file: "sh",
      args: [
        "-ec",
        `ctl="${toolsDir}/etcdctl --endpoints=${host}:${port}"
        $ctl user add root:rootpwd
        $ctl user grant-role root root
        exec cargo "$@"`,
        "sh",
        "test",
        "--locked",
        "--tests",
        "--no-fail-fast",
        "--",
        "--include-ignored",
        "--test-threads=1",
      ].concat(["test_cluster", "test_move_leader"].flatMap((name) => ["--skip", name])),
      cwd: join(dir, "etcd-client-0.21.1"),
      env: { PROTOC: join(dir, "protoc"), ETCD_ADDRESS: `${host}:${port}` },
    }),
    line: /^test (?:[\w:]+::)?(\w+) \.\.\. (ok|FAILED|ignored)/gm,
    remarks: ["left out: `test_cluster`, `test_move_leader` (several members)"],
  },
  {
    name: "go.etcd.io/etcd/client/v3",
    language: "Go, programs of ours",
    version: "3.7.1",
    needs: ["go"],
    async prepare(dir, run) {
      cpSync(join(HERE, "go"), dir, { recursive: true });
      await run("go", ["test", "-c", "-o", "client.test", "."]);
    },
    command: (dir, { host, port }) => ({
      file: join(dir, "client.test"),
      args: ["-test.v", "-test.timeout", "300s"],
      env: { ETCD_ENDPOINT: `${host}:${port}` },
    }),
    line: /^--- (PASS|FAIL|SKIP): (?<name>\w+)/gm,
  },
  {
    name: "jetcd",
    language: "Java, a program of ours",
    version: "0.8.6",
    needs: ["java", "javac", "mvn"],
    async prepare(dir, run) {
      cpSync(join(HERE, "java"), dir, { recursive: true });
      await run("mvn", ["-q", "-B", "dependency:copy-dependencies", "-DoutputDirectory=lib"]);
      await run("javac", ["-cp", "lib/*", "-d", ".", "Stories.java"]);
    },
    command: (dir, { host, port }) => ({
      file: "java",
      args: ["-cp", `lib/*:.`, "Stories", `http://${host}:${port}`],
      cwd: dir,
    }),
    line: /^(PASS|FAIL) (?<name>\w+)/gm,
  },
  {
    name: "etcd3",
    language: "JavaScript, `tests/e2e/compat/npm-client.test.ts`",
    version: JSON.parse(readFileSync(join(ROOT, "node_modules", "etcd3", "package.json"), "utf8")).version,
    needs: [],
    async prepare() {},
    // The suite starts both servers itself. Each run uses only the part about one of them.
    command: () => ({
      file: process.execPath,
      args: [...process.execArgv, "--test-reporter=tap", join(ROOT, "tests/e2e/compat/npm-client.test.ts")],
    }),
    part: (text, whose) =>
      text.split(/^# Subtest: /m).find((part) => part.startsWith(`the npm client on ${whose}`)),
    line: /^ {4}(ok|not ok) \d+ - (?<name>.+)$/gm,
  },
];

/** Unpacks the archive that Cargo has downloaded. */
async function unpackCrate(dir: string, run: Run, name: string) {
  mkdirSync(join(dir, "download"), { recursive: true });
  const home = process.env.CARGO_HOME ?? join(process.env.HOME ?? "", ".cargo");
  await run("sh", ["-c", `tar xzf "$(ls "${home}"/registry/cache/*/${name}.crate | head -n 1)"`]);
  if (!existsSync(join(dir, name))) throw new Error(`cargo has not downloaded ${name}`);
}
