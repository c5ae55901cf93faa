import type { Mask } from "../mask.ts";

export interface Sample {
  readonly name: string;
  readonly labels: (readonly [name: string, value: string])[];
  readonly value: string;
}

export interface Family {
  readonly type: string;
  /** All values of each label. */
  readonly labels: Map<string, Set<string>>;
  readonly samples: Sample[];
}

/** The families of a page by name. */
export function parseMetrics(text: string) {
  const families = new Map<string, Family>();
  for (const line of text.split("\n")) {
    const type = /^# TYPE (\S+) (\S+)/.exec(line);
    if (type) families.set(type[1]!, { type: type[2]!, labels: new Map(), samples: [] });
    if (line === "" || line.startsWith("#")) continue;
    const [, name = "", labelText = "", value = ""] = /^([\w:]+)(?:\{(.*)\})? (\S+)/.exec(line)!;
    const family = families.get(name) ?? families.get(name.replace(/_(bucket|sum|count)$/, ""));
    if (!family) {
      families.set(name, { type: "untyped", labels: new Map(), samples: [] });
      continue;
    }
    const labels = [...labelText.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(
      (match) => [match[1]!, match[2]!] as const,
    );
    for (const [label, v] of labels)
      family.labels.set(label, (family.labels.get(label) ?? new Set<string>()).add(v));
    family.samples.push({ name, labels, value });
  }
  return families;
}

/** Families that belong to the language runtime, the process or the client library. */
export const isRuntime = (name: string) => /^(go|process|promhttp)_/.test(name);

/**
 * Lines `family type {label names}`, each with its label values below; ids and the version of the
 * runtime are masked.
 */
export function describe(families: Map<string, Family>, mask: Mask) {
  const lines = [];
  for (const name of [...families.keys()].sort()) {
    const { type, labels } = families.get(name)!;
    const names = [...labels.keys()].sort();
    lines.push(`${name} ${type}${names.length > 0 ? ` {${names.join(", ")}}` : ""}`);
    for (const label of names) lines.push(`  ${label}: ${values(label, labels.get(label)!, mask).join(" ")}`);
  }
  return lines.join("\n");
}

function values(label: string, set: Set<string>, mask: Mask) {
  if (label === "le")
    return [...set].sort(
      (a, b) => Number(a.replace("+Inf", "Infinity")) - Number(b.replace("+Inf", "Infinity")),
    );
  const masked = [...set].map((value) => {
    if (label === "server_go_version" || (label === "version" && /^(go|v)\d+\./.test(value)))
      return "<version of the runtime>";
    if (label === "From" && value === "0") return "<id>"; // of messages that carry no sender, in some runs
    return mask.text(value).replace(/^<(id|member)-\d+>$/, "<id>");
  });
  return [...new Set(masked)].sort().map((value) => JSON.stringify(value));
}
