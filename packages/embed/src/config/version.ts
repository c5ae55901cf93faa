/**
 * The server's name and version. The version is that of the upstream release that it behaves like,
 * because clients and other programs depend on it.
 */

import { buildCommit, releaseLine } from "@etcd-ts/base";

export const SERVER_VERSION = "3.7.1";

export function versionText(): string {
  return [
    `etcd Version: ${SERVER_VERSION}`,
    `Git SHA: ${buildCommit()}`,
    `Go Version: none (Node ${process.version})`,
    `Go OS/Arch: ${goPlatform()}/${goArchitecture()}`,
    releaseLine(),
  ].join("\n");
}

export function goPlatform(): string {
  return process.platform === "win32" ? "windows" : process.platform;
}

export function goArchitecture(): string {
  return process.arch === "x64" ? "amd64" : process.arch;
}
