/**
 * Follows a Markdown page from top to bottom, as a reader would: in one bash session, in an empty
 * directory, as an unprivileged user, at an 80-column terminal.
 *
 *     ```sh                   every command must succeed
 *     ```console              the output of each `$ command` must match (see `outputPattern`); the
 *                             command must fail if, and only if, a line begins with "Error"
 *     <!-- test⏎ ... ⏎-->     like `sh`, but hidden; `guide-shell.sh` has helpers
 *
 * Other blocks, including `bash`, are not run. A comment on the line before a block modifies it:
 *
 *     <!-- test: retry -->         repeat until it passes
 *     <!-- test: any-status -->    ignore the exit status
 *     <!-- test: define NAME -->   make it a shell function, for a hidden block to call
 *     <!-- test: file PATH -->     write it to a file
 *
 * A page that contains `<!-- test: root -->` runs as root.
 */
import assert from "node:assert/strict";
import { on } from "node:events";
import { dirname, join } from "node:path";
import type { Writable } from "node:stream";
import { setTimeout } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { ROOT, upstream, withSandbox } from "@etcd-ts/harness";

interface Step {
  readonly script: string;
  /** The output that the page shows. */
  readonly shown?: string;
  readonly modifier?: string | undefined;
}

const BLOCK = /^(?:<!-- test: (\S+) ?(\S*) -->\n+)?```(\w*)\n(.*?)^```$|^<!-- test\n(.*?)^-->$/gms;
const STEP_TIMEOUT_MS = 180_000;
/** The capability lets the user read a checkout in a private home directory, but write nowhere. */
const UNPRIVILEGED = `setpriv --reuid=65534 --regid=65534 --clear-groups --securebits=+no_setuid_fixup \
  --inh-caps=+dac_read_search --ambient-caps=+dac_read_search`;

/** Text that differs from run to run: timestamps, durations, sizes, IDs and padding. */
const VARIABLE = [
  /\b(?:\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(?:\.\d+)?Z?/,
  /\b(?:\d+(?:\.\d+)? ?(?:[nµm]?s|m|h))+\b/,
  /\b\d+(?:\.\d+)? ?(?:[kKMG]i?)?B\b/,
  /\b[0-9a-f]{8,}\b/,
  /[-─]{3,}/,
  /[ \t]+/,
].map(({ source }) => source);
const TOKEN = new RegExp(`${VARIABLE.map((source) => `(${source})`).join("|")}|\\W`, "g");

/** Rejects at the first step that does not behave as the page says. */
export async function followGuide(page: string): Promise<void> {
  const user = page.includes("<!-- test: root -->") ? "" : UNPRIVILEGED;
  const session = `ip route add local 10.0.0.0/24 dev lo src 127.0.0.1
    mount -t tmpfs tmpfs "$HOME" && cd "$HOME"
    ${user} script -qec 'bash "$CHECKOUT/tests/e2e/packaging/guide-shell.sh"' /dev/null 2>&1`;
  const env = { CHECKOUT: ROOT, UPSTREAM: dirname(upstream("etcd")), SHELL: "/bin/sh", TERM: "xterm" };
  await withSandbox(session, { ...env, PATH: `${join(ROOT, "bin")}:${process.env.PATH}` }, async (shell) => {
    const terminal = shell.stdout!.setEncoding("utf8");
    const run = async (script: string, signal: AbortSignal): Promise<[output: string, status: string]> => {
      let text = "";
      (shell.stdio[3] as Writable).write(`${script}\0`);
      try {
        for await (const [chunk] of on(terminal, "data", { signal, close: ["end"] })) {
          text += chunk;
          const end = /␞(\d+)␞/.exec(text);
          if (end) return [text.slice(0, end.index), end[1]!];
        }
      } catch (error) {
        if (!signal.aborted) throw error;
      }
      assert.fail(`$ ${script}\ndid not complete; it printed:\n${text}`);
    };
    for (const step of stepsOf(page)) {
      const lastAttempt = Date.now() + (step.modifier === "retry" ? STEP_TIMEOUT_MS / 2 : 0);
      for (;;) {
        const [output, status] = await run(step.script, AbortSignal.timeout(STEP_TIMEOUT_MS));
        if (passes(step, output, status)) break;
        const shown = step.shown === undefined ? "" : `\nThe page shows:\n${step.shown}`;
        assert.ok(Date.now() < lastAttempt, `$ ${step.script}\n${output}(exit status ${status})${shown}`);
        await setTimeout(250);
      }
    }
  });
}

export function stepsOf(page: string): Step[] {
  return [...page.matchAll(BLOCK)].flatMap(([, modifier, name, language, body = "", hidden]): Step[] => {
    if (hidden !== undefined) return [{ script: hidden }];
    if (modifier === "define") return [{ script: `${name}() {\n${body}}` }];
    if (modifier === "file") return [{ script: `cat > ${name} <<'END_OF_FILE'\n${body}END_OF_FILE` }];
    assert.ok([undefined, "retry", "any-status", "root"].includes(modifier), `unknown modifier ${modifier}`);
    if (language === "sh") return [{ script: body, modifier }];
    if (language !== "console") return [];
    assert.ok(body.startsWith("$ "), `a console block must begin with a command:\n${body}`);
    const commands = body.matchAll(/^\$ (.*<<'?EOF'?\n[\s\S]*?^EOF|(?:.*[\\|]\n)*.*)\n((?:(?!\$ ).*\n)*)/gm);
    return [...commands].map(([, script, shown]) => ({ script: script!, shown: shown!, modifier }));
  });
}

function passes({ shown, modifier }: Step, output: string, status: string): boolean {
  if (modifier !== "any-status" && (status !== "0") !== /^Error/m.test(shown ?? "")) return false;
  return shown === undefined || outputPattern(visible(shown)).test(visible(output));
}

/** `...` matches any text, and each kind of variable text matches any other text of its kind. */
function outputPattern(shown: string): RegExp {
  const parts = shown
    .split(/\s*\.\.\.\s*/)
    .map((part) => part.replace(TOKEN, (text, ...kinds) => VARIABLE.find((_, i) => kinds[i]) ?? `\\${text}`));
  return new RegExp(`^${parts.join(".*")}$`, "s");
}

function visible(output: string): string {
  return stripVTControlCharacters(output)
    .replace(/^[ \t]+|[ \t\r]+$/gm, "")
    .trim();
}
