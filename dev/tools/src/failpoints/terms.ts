/**
 * The language in which gofail's clients say what a failpoint does:
 *
 *     terms    = term ("->" term)*
 *     term     = modifier* action ["(" [string | integer | boolean] ")"]
 *     modifier = number "%" | integer "*"
 *     action   = "off" | "return" | "sleep" | "panic" | "print"
 */

import { parseDuration } from "@etcd-ts/base";

export interface Term {
  /** All must pass, in order. A count decreases each time it passes. */
  readonly modifiers: ({ readonly percent: number } | { count: number })[];
  readonly action: "off" | "return" | "sleep" | "panic" | "print";
  /** For `sleep`, a number of milliseconds. */
  readonly value: string;
}

const TERM =
  /((?:\d+(?:\.\d*)?%|\d+\*)*)(off|return|sleep|panic|print)(?:\(("(?:[^"\\]|\\.)*"|-?\d+|true|false)?\))?(?:->(?!$)|$)/gy;
const SYNTAX_ERROR = "failpoint: could not parse terms";

/** Throws if the text is not valid. */
export function parseTerms(text: string): Term[] {
  const matches = [...text.matchAll(TERM)];
  if (text === "" || matches.map(([term]) => term).join("") !== text) throw new Error(SYNTAX_ERROR);
  return matches.map(([, modifiers, action, argument = '""']) => {
    const value: unknown = JSON.parse(argument);
    return {
      modifiers: [...modifiers!.matchAll(/([\d.]+)(.)/g)].map(([, amount, unit]) =>
        unit === "%" ? { percent: Number(amount) } : { count: Number(amount) },
      ),
      action: action as Term["action"],
      value: String(action === "sleep" ? millisecondsOf(value) : value),
    };
  });
}

function millisecondsOf(value: unknown): number {
  if (typeof value === "number") return value;
  const duration = parseDuration(String(value));
  if (!duration.ok) throw new Error(SYNTAX_ERROR);
  return duration.value / 1e6;
}

/** Returns the first term whose modifiers pass. Updates their counts. */
export function selectTerm(terms: readonly Term[]): Term | undefined {
  return terms.find(({ modifiers }) =>
    modifiers.every((modifier) =>
      "count" in modifier ? modifier.count-- > 0 : Math.random() * 100 < modifier.percent,
    ),
  );
}
