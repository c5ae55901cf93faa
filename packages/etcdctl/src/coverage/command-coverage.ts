/**
 * Generates the table of etcdctl's commands in docs/reference/compatibility.md from the commands. A
 * test checks that they are equal.
 */

import { type Command, type Flag, flagsOf } from "@etcd-ts/command-line";
import { ROOT } from "../commands/root.ts";

const BEGIN = "<!-- etcdctl: begin (made by packages/etcdctl/src/coverage/generate-coverage.ts) -->";
const END = "<!-- etcdctl: end -->";

/** The tests that exercise each command. A command counts for those below it. */
const COMMAND_TESTS: Readonly<Record<string, readonly string[]>> = {
  "tests/e2e/compat/coverage.test.ts": ["move-leader"],
  "tests/e2e/features/doctor.test.ts": ["doctor"],
  "tests/e2e/features/undo.test.ts": ["undo"],
  "tests/e2e/features/top.test.ts": ["top"],
  "tests/e2e/cli/etcdctl-check.test.ts": ["check datascale"],
  "tests/e2e/features/console.test.ts": ["console"],
  "tests/e2e/features/member-replace.test.ts": ["member replace"],
  "tests/e2e/compat/golden-cli.test.ts": [
    ...["auth", "completion", "defrag", "options", "role", "user", "version"],
    ...["alarm", "downgrade", "endpoint", "member update", "snapshot save"],
    ...["compaction", "del", "get", "put", "txn", "watch"],
    ...["check perf", "elect", "lease", "lock", "make-mirror"],
  ],
  "tests/e2e/cluster/three-members.test.ts": ["member add", "member list", "member promote", "member remove"],
};

interface Row {
  readonly names: readonly string[];
  readonly command: Command;
  /** With those of its group. */
  readonly flags: readonly Flag[];
}

export function commandCoverage(): string {
  const rows = rowsBelow([ROOT]);
  const moved = rows.filter(({ command }) => command.isHidden);
  const own = rows.filter(({ command }) => command.isOwn).length;
  const flags = ROOT.flags.length + rows.flatMap((row) => row.flags).length;
  return [
    `${rows.length} commands with ${flags} flags: ${rows.length - moved.length - own} work as in 3.7.1, ${moved.length} of earlier releases run \`etcdutl\`, ${own} ${own === 1 ? "is" : "are"} new.`,
    "",
    "| command | flags | state |",
    "|---|---|---|",
    line(
      "etcdctl",
      ROOT.flags,
      "works: `tests/e2e/compat/golden-cli.test.ts`; each flag also as `ETCDCTL_…`",
    ),
    ...rows.flatMap(commandLines),
  ].join("\n");
}

/** Returns the document with the new table. */
export function withCommandCoverage(document: string): string {
  const [lo, hi] = [document.indexOf(BEGIN), document.indexOf(END)];
  return `${document.slice(0, lo + BEGIN.length)}\n\n${commandCoverage()}\n\n${document.slice(hi)}`;
}

/** Commands that can be run, sorted by name. */
function rowsBelow(parents: readonly Command[]): readonly Row[] {
  return parents
    .at(-1)!
    .commands.toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((command) => {
      const path = [...parents, command];
      const below = path.slice(1);
      const row = { names: below.map(({ name }) => name), command, flags: flagsOf(below) };
      return [...(command.run === undefined ? [] : [row]), ...rowsBelow(path)];
    });
}

/** Flags of earlier releases are listed on a separate line. */
function commandLines({ names, command: { isHidden, isOwn }, flags }: Row): readonly string[] {
  const name = names.join(" ");
  const moved = `removed in 3.6; runs \`etcdutl ${name}\` with a warning`;
  const old = flags.filter((flag) => flag.isHidden);
  return [
    line(
      name,
      flags.filter((flag) => !flag.isHidden),
      isHidden ? moved : `${workOf(name)}${isOwn ? "; upstream does not have it" : ""}`,
    ),
    ...(old.length === 0 ? [] : [line(name, old, moved)]),
  ];
}

function workOf(command: string): string {
  const tests = Object.keys(COMMAND_TESTS).filter((file) =>
    COMMAND_TESTS[file]!.some((name) => `${command} `.startsWith(`${name} `)),
  );
  return tests.length === 0 ? "untested" : `works: \`${tests[0]}\``;
}

function line(name: string, flags: readonly Flag[], state: string): string {
  return `| \`${name}\` | ${flags.map((flag) => `\`--${flag.name}\``).join(" ")} | ${state} |`;
}
