/** The Helm chart, and the programs that `.ci/run` installs to check it. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { mustRun, ROOT, scratch, upstream } from "@etcd-ts/harness";
import { parseAllDocuments } from "yaml";

// biome-ignore lint/suspicious/noExplicitAny: the API server checks the shape of these objects.
export type Manifest = any;

export const CHART = join(ROOT, "packaging/helm/etcd-ts");
const program = (prefix: string, name: string) => join(upstream("etcd", prefix), "../bin", name);
export const HELM = program("helm", "helm");
export const PROMTOOL = program("prometheus", "promtool");
export const KUBECTL = program("kubernetes", "kubectl");
export const API_SERVER = program("kubernetes", "kube-apiserver");
export const CONTROLLERS = program("kubernetes", "kube-controller-manager");
export const GUIDE = readFileSync(join(ROOT, "docs/guides/kubernetes.md"), "utf8");

/** The arguments of the guide's first `kubectl` command that contains `text`, without a comment. */
export function fromGuide(text: string): string {
  const line = GUIDE.split("\n").find((each) => each.startsWith("kubectl ") && each.includes(text));
  assert.ok(line !== undefined, `the guide has no command with "${text}"`);
  return line.replace(/^kubectl | +#.*/g, "").replace("NAMESPACE", "ns");
}

/** For a test's option `skip`. */
export function without(...programs: readonly string[]): string | false {
  const missing = programs.find((path) => !existsSync(path));
  return missing !== undefined && `${missing} is not installed (see .ci/run)`;
}

/** Runs helm for the namespace `ns`, with these values and an image. */
export function helm(args: readonly string[], values: object, env = {}): Promise<string> {
  return mustRun(HELM, [...args, "--namespace=ns", "--values=-"], {
    input: JSON.stringify({ image: "etcd-ts:test", ...values }),
    env: { HOME: scratch(), ...env },
  });
}

/** The objects of the release `etcd`, including its hooks. */
export async function render(values: object): Promise<Manifest[]> {
  const documents = parseAllDocuments(await helm(["template", "etcd", CHART], values));
  return documents.map((document) => document.toJS()).filter(Boolean);
}

export function ofKind(objects: readonly Manifest[], kind: string, name?: string): Manifest {
  return objects.find(
    (object) => object.kind === kind && object.metadata.name === (name ?? object.metadata.name),
  );
}

/** The template of the pods of a StatefulSet, a Job or a CronJob. */
export function podOf({ spec }: Manifest): Manifest {
  return (spec.jobTemplate?.spec ?? spec).template;
}
