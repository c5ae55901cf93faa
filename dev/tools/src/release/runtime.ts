/**
 * The files that a Node needs to run on any Linux, and where each came from. The licenses and
 * sources are known for conda's packages, for those of Debian and Ubuntu, and for an official build
 * of Node. A file of any other origin is an error, because it could not be distributed.
 */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";

export interface Origin {
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  /** An SPDX expression. Debian's packages have none. */
  readonly license?: string;
  readonly licenseFiles: readonly string[];
  /** The URL under which the source code of this version is found. */
  readonly source: string;
}

export interface RuntimeFile {
  /** The name under which the loader looks for it. */
  readonly name: string;
  readonly path: string;
  readonly origin: Origin;
}

const COMMON_LICENSES = "/usr/share/common-licenses";
/** Since this version, the lookups in /etc/hosts and in DNS are part of the C library. */
const GLIBC_MINOR_MIN = 34;

/** Returns `node`, its loader as `ld.so`, and the shared libraries that it and `addon` load. */
export function runtimeFiles(node: string, addon: string): RuntimeFile[] {
  const glibc = /^glibc 2\.(\d+)/.exec(output("getconf", "GNU_LIBC_VERSION"));
  assert.ok(Number(glibc?.[1]) >= GLIBC_MINOR_MIN, `an archive needs glibc 2.${GLIBC_MINOR_MIN} to be built`);
  // Node's entries come last and win: it may bring a newer C++ library than the system has.
  const paths = new Map([...librariesOf(addon), ...librariesOf(node), ["node", node]]);
  // `exitAfter` loads this one by name.
  paths.set("librt.so.1", join(dirname(paths.get("libc.so.6")!), "librt.so.1"));
  const prefix = dirname(dirname(realpathSync(node)));
  const conda = condaPackages(prefix);
  return [...paths].map(([name, link]) => {
    const path = realpathSync(link);
    const owner = conda.find(({ files }) => files.includes(relative(prefix, path)));
    const origin = owner ? fromConda(owner, prefix) : name === "node" ? officialNode(path) : fromDebian(path);
    for (const file of origin.licenseFiles) assert.ok(existsSync(file), `${name} has no license in ${file}`);
    return { name, path, origin };
  });
}

function librariesOf(path: string): [name: string, path: string][] {
  const listing = output("ldd", path);
  assert.doesNotMatch(listing, /not found/);
  const lines = listing.matchAll(/^\t(?:(\S+) => )?(\/.*) \(0x/gm);
  return [...lines].map(([, name, file]) => [
    basename(file!).startsWith("ld-linux") ? "ld.so" : name!,
    file!,
  ]);
}

interface CondaPackage {
  readonly name: string;
  readonly version: string;
  readonly build: string;
  readonly license: string;
  readonly url: string;
  readonly files: readonly string[];
  readonly extracted_package_dir: string;
}

function condaPackages(prefix: string): CondaPackage[] {
  return filesBelow(join(prefix, "conda-meta"))
    .filter((path) => path.endsWith(".json"))
    .map((path) => JSON.parse(readFileSync(path, "utf8")));
}

function fromConda(found: CondaPackage, prefix: string): Origin {
  const { name, version, build, license, url, files, extracted_package_dir: cached } = found;
  const licenseFiles = [
    ...filesBelow(join(cached, "info/licenses")),
    ...files.filter((file) => file.startsWith("share/licenses/")).map((file) => join(prefix, file)),
    // GCC's libraries come with only their exception to it.
    ...(license.startsWith("GPL-3") ? [join(COMMON_LICENSES, "GPL-3")] : []),
  ];
  // SQLite is in the public domain.
  assert.ok(licenseFiles.length > 0 || license === "blessing", `${name} has no license in ${cached}`);
  // The package contains its recipe, with the address of the source and the patches.
  const purl = `pkg:conda/${name}@${version}?build=${build}`;
  return { name, version, purl, license, licenseFiles, source: url };
}

function officialNode(path: string): Origin {
  const version = output(path, "--version").trim().slice(1);
  return {
    name: "node",
    version,
    purl: `pkg:generic/node@${version}`,
    license: "MIT",
    licenseFiles: [join(path, "../../LICENSE")],
    source: `https://nodejs.org/dist/v${version}/node-v${version}.tar.gz`,
  };
}

function fromDebian(path: string): Origin {
  // Some packages still list their files below /lib, which is now a link to /usr/lib.
  const { stdout } = spawnSync("dpkg-query", ["--search", path, path.replace(/^\/usr/, "")]);
  const owner = /^(\S+): \//m.exec(`${stdout}`)?.[1];
  assert.ok(owner, `${path} belongs to no package of Debian, Ubuntu or conda, so its license is unknown`);
  const format = ["Package", "Version", "source:Package", "source:Version"].map((field) => `\${${field}}`);
  const [name = "", version = "", ...source] = output("dpkg-query", `-Wf${format}`, owner).split(",");
  const system = /^ID=ubuntu$/m.test(readFileSync("/etc/os-release", "utf8")) ? "ubuntu" : "debian";
  const site = system === "ubuntu" ? "launchpad.net/ubuntu/+source" : "snapshot.debian.org/package";
  const copyright = `/usr/share/doc/${name}/copyright`;
  const cited = readFileSync(copyright, "utf8").match(/\/usr\/share\/common-licenses\/[\w.-]*\w/g) ?? [];
  return {
    name,
    version,
    purl: `pkg:deb/${system}/${name}@${encodeURIComponent(version)}`,
    licenseFiles: [copyright, ...new Set(cited)],
    source: `https://${site}/${source.map(encodeURIComponent).join("/")}/`,
  };
}

function filesBelow(directory: string): string[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { recursive: true, encoding: "utf8" })
    .map((name) => join(directory, name))
    .filter((path) => statSync(path).isFile());
}

function output(program: string, ...words: string[]): string {
  return execFileSync(program, words, { encoding: "utf8" });
}
