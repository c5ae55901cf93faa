/**
 * The server's name and version. The version is that of the upstream release that it behaves like,
 * because clients and other programs depend on it.
 */

export const SERVER_VERSION = "3.7.1";

/** This is not an upstream commit. */
export const BUILD_ID = "etcd-ts";

export function versionText(): string {
  return [
    `etcd Version: ${SERVER_VERSION}`,
    `Git SHA: ${BUILD_ID}`,
    `Go Version: none (Node ${process.version})`,
    `Go OS/Arch: ${goPlatform()}/${goArchitecture()}`,
    "",
  ].join("\n");
}

export function goPlatform(): string {
  return process.platform === "win32" ? "windows" : process.platform;
}

export function goArchitecture(): string {
  return process.arch === "x64" ? "amd64" : process.arch;
}
