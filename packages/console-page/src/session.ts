/**
 * The connection and the signed-in user. The user's permissions only decide what the page requests
 * and offers: the members enforce them. A password stays in memory, and a token in its tab.
 */

import { errorMessage, keyBytes } from "@etcd-ts/base";
import { type Credentials, createClient, gateway, RequestError } from "@etcd-ts/client/browser";
import { PROBE_PATH } from "@etcd-ts/ops/doctor";
import { Code, type Member, PermissionType } from "@etcd-ts/proto";
import { signal } from "@preact/signals";
import { decodeSpan, EVERYTHING, intersect, type Span, union } from "./keys/key.ts";
import { KeyReader } from "./keys/key-reader.ts";

interface Identity {
  /** Empty if authentication is off. */
  readonly user: string;
  readonly isRoot: boolean;
  readonly readable: readonly Span[];
  readonly writable: readonly Span[];
}

const API = new URL("api", location.href).href;
/** The endpoint for calls that any member can serve. Other endpoints are advertised URLs. */
export const ANY_MEMBER = "any";
const UNRESTRICTED = { isRoot: true, readable: [EVERYTHING], writable: [EVERYTHING] };
const HEARTBEAT_MS = 1000;
/**
 * A heartbeat is a single attempt, because the client's retries would hide the lack of a leader.
 */
const HEARTBEAT_CALL = { timeoutMs: 4000, isSingleAttempt: true };
/** The timeout can be long, because the heartbeat reports a member that does not respond. */
const TIMEOUT_MS = 60_000;

export const state = signal<"connecting" | "online" | "offline" | "no-leader" | "signed-out" | "expired">(
  "connecting",
);
/** Why the state is "offline", such as a certificate that etcdctl does not trust. */
export const offlineReason = signal("");
/** Whether the current heartbeat has taken so long that "online" may no longer be true. */
export const isLate = signal(false);
/** When the state was last known to be "online". */
export const onlineAtMs = signal<number | undefined>(undefined);
/** The last known members, and the one that has listed them. */
export const membership = signal<{ members: readonly Member[]; ownId: bigint } | undefined>(undefined);
export const identity = signal<Identity | undefined>(undefined);
/** Whether the page's server rejects changes, whatever the user's permissions are. */
export const isReadOnly = signal(false);
/** Changes when views should load again: after a write, and after an outage. */
export const generation = signal(0);
export const isVisible = signal(!document.hidden);
document.addEventListener("visibilitychange", () => {
  isVisible.value = !document.hidden;
});

export let etcd = newClient();
/** The user of `etcdctl console`. */
let relayUser: string | undefined;
let mayBeOutdated = false;
const pagesInFlight = new Map<string, ReturnType<typeof getPage>>();

export const keyReader = (abort?: AbortSignal, spans = identity.value!.readable) =>
  new KeyReader(etcd.raw.kv, spans, abort);
export const reasonOf = (error: unknown) => (error instanceof RequestError ? error.errorName : undefined);
export const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Connects, and keeps `state` current for as long as the page is open. */
export async function runSession(): Promise<void> {
  for (; state.value !== "expired"; await pause(HEARTBEAT_MS)) {
    if (state.value === "signed-out" || (document.hidden && identity.value)) continue;
    let listed: Promise<void> | undefined;
    const lateTimer = setTimeout(() => (isLate.value = true), HEARTBEAT_MS);
    try {
      relayUser ??= await openSession();
      listed = listMembers();
      identity.value ??= await identify(sessionStorage.user ?? relayUser);
      await heartbeat();
      if (mayBeOutdated) await identifyAgain();
    } catch (error) {
      if (state.peek() === "expired") return;
      offlineReason.value = await explain(error);
      state.value = needsSignIn(error)
        ? "signed-out"
        : reasonOf(error) === "noLeader"
          ? "no-leader"
          : "offline";
    } finally {
      clearTimeout(lateTimer);
      isLate.value = false;
      await listed;
    }
  }
}

/**
 * The page requests only what is permitted, so a denial means that the roles have changed. They
 * are not polled, because upstream makes a raft proposal for each read of a role.
 */
export function noteFailure(error: unknown): void {
  mayBeOutdated ||= reasonOf(error) === "permissionDenied";
}

export async function signIn(credentials: Credentials): Promise<void> {
  const { token } = await etcd.raw.auth.authenticate({
    name: credentials.user,
    password: credentials.password,
  });
  await etcd.close();
  Object.assign(sessionStorage, { token, user: credentials.user });
  etcd = newClient(credentials);
  identity.value = await identify(credentials.user);
  state.value = "online";
  generation.value++;
  void listMembers();
}

export function signOut(): void {
  void etcd.close();
  sessionStorage.clear();
  location.reload();
}

/** The spans in which the user can write a key on the condition that it has not changed. */
export function editableSpans(): Span[] {
  const { readable, writable } = identity.value!;
  return writable.flatMap((part) => intersect(readable, part));
}

/** The roles of a user with their permissions. Every user may read their own. */
export async function rolesOf(user: string) {
  return await Promise.all((await etcd.auth.rolesOf(user)).map(readRole));
}

export async function readRole(name: string) {
  if (name === "root") return { name, permissions: [], ...UNRESTRICTED };
  const { perm: permissions } = await etcd.raw.auth.roleGet({ role: name });
  const except = (type: PermissionType) =>
    permissions.filter(({ permType }) => permType !== type).map(decodeSpan);
  return {
    name,
    permissions,
    isRoot: false,
    readable: except(PermissionType.WRITE),
    writable: except(PermissionType.READ),
  };
}

/**
 * Reads `/metrics` or `/livez` of a member. Concurrent callers share a request: a browser has six
 * connections, and a frozen member must not hold them all.
 */
export function httpGet(endpoint: string, path: string, abort: AbortSignal) {
  const url = endpoint + path;
  if (!pagesInFlight.has(url))
    pagesInFlight.set(
      url,
      getPage(endpoint, path, abort).finally(() => pagesInFlight.delete(url)),
    );
  return pagesInFlight.get(url)!;
}

async function getPage(endpoint: string, path: string, abort: AbortSignal) {
  const headers = sessionStorage.token ? { authorization: sessionStorage.token } : {};
  const response = await send(endpoint, API + path, { headers, signal: abort });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return { text, date: response.headers.get("member-date") ?? response.headers.get("date") ?? undefined };
}

function newClient(credentials?: Credentials) {
  const channel = (endpoint: string) => gateway({ fetch: (url, init) => send(endpoint, url, init) })(API);
  // The client's limit is out of reach, so that the member's own limit decides.
  const maxRequestBytes = 2 ** 30;
  return createClient({
    endpoints: ANY_MEMBER,
    credentials,
    token: sessionStorage.token,
    channel,
    maxRequestBytes,
    timeoutMs: TIMEOUT_MS,
  });
}

async function send(endpoint: string, url: string, init: RequestInit): Promise<Response> {
  const headers = new Headers(init.headers);
  if (endpoint !== ANY_MEMBER) headers.set("grpc-metadata-member", endpoint);
  if (localStorage.secret) headers.set("console-secret", localStorage.secret);
  // The client renews its token by itself, and a reload needs the latest one.
  if (headers.has("authorization") && sessionStorage.token)
    sessionStorage.token = headers.get("authorization");
  const response = await fetch(url, { ...init, headers, cache: "no-store" });
  if (response.status === 401 && !response.headers.get("content-type")?.includes("json"))
    state.value = "expired";
  return response;
}

/** A used link still opens in the browser that used it. */
async function openSession(): Promise<string> {
  const token = /^#token=(\w+)$/.exec(location.hash)?.[1];
  const exchange = token
    ? await fetch(`${API}/session`, { method: "POST", headers: { "console-secret": token } })
    : undefined;
  if (token) history.replaceState(null, "", location.pathname);
  const response = exchange?.ok ? exchange : await send(ANY_MEMBER, `${API}/session`, { method: "POST" });
  const { secret, user = "", ...mode } = await response.json();
  isReadOnly.value = mode.isReadOnly === true;
  if (secret) localStorage.secret = secret;
  return user;
}

async function identify(user: string): Promise<Identity> {
  const found = await permissionsOf(user);
  return isReadOnly.value ? { ...found, writable: [] } : found;
}

/** Finds the user's permissions. Reading roles needs a quorum, so it is avoided where possible. */
async function permissionsOf(user: string): Promise<Identity> {
  try {
    await probe();
    if (user === "" || user === "root" || !(await etcd.raw.auth.authStatus({}, HEARTBEAT_CALL)).enabled)
      return { ...UNRESTRICTED, user: user === "root" ? user : "" };
  } catch (error) {
    if (reasonOf(error) === "noLeader") {
      await etcd.count({ serializable: true }).catch(() => Promise.reject(error));
      return { ...UNRESTRICTED, user };
    }
    if (user === "" || reasonOf(error) !== "permissionDenied") throw error;
  }
  const roles = await rolesOf(user);
  return {
    user,
    isRoot: roles.some(({ isRoot }) => isRoot),
    readable: union(roles.flatMap(({ readable }) => readable)),
    writable: union(roles.flatMap(({ writable }) => writable)),
  };
}

async function identifyAgain(): Promise<void> {
  const before = identity.value!;
  const after = await identify(before.user);
  mayBeOutdated = false;
  if (identity.value !== before || JSON.stringify(after) === JSON.stringify(before)) return;
  identity.value = after;
  generation.value++;
}

async function heartbeat(): Promise<void> {
  await probe().catch((error) => {
    if (reasonOf(error) !== "permissionDenied" || identity.value!.user === "") throw error;
  });
  onlineAtMs.value = Date.now();
  if (state.value !== "online" && state.value !== "connecting") generation.value++;
  state.value = "online";
}

/**
 * Updates the members, which needs no quorum. After a failure, the last list stays, because it has
 * the links to the other consoles.
 */
async function listMembers(): Promise<void> {
  const list = await etcd.raw.cluster.memberList({}, HEARTBEAT_CALL).catch(() => undefined);
  if (list === undefined) return;
  const members = list.members
    .map((member) => ({ ...member, name: member.name || member.id.toString(16) }))
    .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  membership.value = { members, ownId: list.header!.memberId };
}

/** The cheapest call that needs a valid token and a leader in every release. */
function probe() {
  const key = keyBytes(identity.value?.readable[0]?.[0] ?? "\0");
  return etcd.raw.kv.range(
    { key, countOnly: true, serializable: true },
    { ...HEARTBEAT_CALL, metadata: { hasleader: "true" } },
  );
}

/** `etcdctl console` waits for a connection until the call times out. A page fails at once. */
async function explain(error: unknown): Promise<string> {
  const { members, ownId } = membership.value ?? {};
  const url = members?.find(({ id }) => id === ownId)?.clientUrls[0];
  if (!localStorage.secret || !url || reasonOf(error) !== "contextDeadlineExceeded")
    return errorMessage(error);
  const cause = await httpGet(url, PROBE_PATH, AbortSignal.timeout(HEARTBEAT_MS)).then(
    () => error,
    (failure) => (failure instanceof DOMException ? error : failure),
  );
  return errorMessage(cause);
}

function needsSignIn(error: unknown): boolean {
  if (error instanceof RequestError && error.code === Code.Unauthenticated) return true;
  const reasons: ReturnType<typeof reasonOf>[] = [
    "userEmpty",
    "userNotFound",
    "permissionDenied",
    "authFailed",
    "authOldRevision",
  ];
  return reasons.includes(reasonOf(error));
}
