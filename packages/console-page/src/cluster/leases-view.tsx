/**
 * Leases, and the locks and elections that use them. A claim on a lock is the key `NAME/LEASE`, and
 * the oldest claim holds it.
 */

import { keyString } from "@etcd-ts/base";
import { decodeKeyValue, SortOrder, SortTarget } from "@etcd-ts/proto";
import { encodeSpan, type Key, prefixSpan, shortKey } from "../keys/key.ts";
import { etcd, identity } from "../session.ts";
import { Action } from "../ui/dialog.tsx";
import { Await, Bar, Card, Empty, KeyLink, keyHref, Table } from "../ui/elements.tsx";
import { clock, keyCount, number, t } from "../ui/locale.ts";
import { href, route } from "../ui/route.ts";
import { useLoad, useNow } from "../ui/use-load.ts";
import { isSecret } from "../value/secret.ts";

type Lease = Awaited<ReturnType<typeof readLease>>;

const PAGE_LEASES = 50;
const SHOWN_KEYS = 3;
const SHOWN_CLAIMS = 10;

export function LeasesView() {
  const { id = "", page: given } = route.value.parameters;
  const page = Math.max(1, Math.floor(Number(given)) || 1);
  const loaded = useLoad((signal) => readLeases(id, page, signal), [id, page], { refreshMs: 3000 });
  const pages = Math.ceil((loaded.data?.count ?? 0) / PAGE_LEASES);
  return (
    <div class="page">
      <header class="row">
        <h1>{t("Leases and locks", "租约与锁")}</h1>
        {id && <a href={href("leases")}>{t("All leases", "所有租约")}</a>}
        {page > 1 && <a href={href("leases", { page: String(page - 1) })}>{t("Previous", "上一页")}</a>}
        {pages > 1 && (
          <span class="muted">
            {page} / {pages}
          </span>
        )}
        {page < pages && <a href={href("leases", { page: String(page + 1) })}>{t("Next", "下一页")}</a>}
      </header>
      <Await value={loaded}>
        {({ count, leases, locks }) =>
          leases.length === 0 ? (
            <Empty icon="clock" title={t("No leases", "没有租约")}>
              {t("Expiring keys, locks and elections appear here.", "会过期的键、锁和选举将显示在这里。")}
            </Empty>
          ) : (
            <>
              {locks.length > 0 && (
                <Card
                  title={t("Locks and elections", "锁与选举")}
                  actions={
                    pages > 1 && (
                      <span class="muted">{t("Of the leases on this page", "仅限本页的租约")}</span>
                    )
                  }
                >
                  <Table
                    head={[
                      t("Name", "名称"),
                      t("Holder", "持有者"),
                      t("Waiters, in order", "等待者（按顺序）"),
                    ]}
                  >
                    {locks.map(({ name, claims, unlisted }) => {
                      const [holder, ...waiters] = claims.map(({ key, lease, value }) => (
                        <div key={keyString(key)}>
                          <a class="mono" href={keyHref(keyString(key))}>
                            {lease.toString(16)}
                          </a>{" "}
                          {!isSecret(keyString(key), value) && shortKey(keyString(value.subarray(0, 60)))}
                        </div>
                      ));
                      return (
                        <tr key={name}>
                          <th scope="row" class="mono">
                            {shortKey(name)}
                          </th>
                          <td>{holder}</td>
                          <td>
                            {waiters.length > 0 ? waiters : "–"}
                            {unlisted > 0 && `+ ${number(unlisted)}`}
                          </td>
                        </tr>
                      );
                    })}
                  </Table>
                </Card>
              )}
              <Card title={t("Leases", "租约")} actions={<span class="badge">{number(count)}</span>}>
                <Table head={["ID", t("Expires in", "剩余时间"), t("Keys", "键"), ""]}>
                  {leases.map((lease) => (
                    <LeaseRow key={lease.hex} lease={lease} />
                  ))}
                </Table>
              </Card>
            </>
          )
        }
      </Await>
    </div>
  );
}

function LeaseRow({ lease }: { lease: Lease }) {
  const { id, hex, keys } = lease;
  return (
    <tr>
      <th scope="row" class="mono nowrap">
        {hex}
      </th>
      <td>
        <Countdown lease={lease} />
      </td>
      <td>
        {keys.slice(0, SHOWN_KEYS).map((key) => (
          <div key={key}>
            <KeyLink name={key} />
          </div>
        ))}
        {keys.length > SHOWN_KEYS && `+ ${keyCount(keys.length - SHOWN_KEYS)}`}
      </td>
      <td class="number">
        <Action
          title={t(`Revoke lease ${hex}`, `撤销租约 ${hex}`)}
          verb={t("Revoke", "撤销租约")}
          isDangerous
          run={() => etcd.raw.lease.leaseRevoke({ id })}
        >
          <p>
            {t(
              `This deletes ${keyCount(keys.length)}. A lock passes to the next waiter, even if its holder is still working.`,
              `将删除 ${keyCount(keys.length)}。即使持有者仍在工作，锁也会交给下一个等待者。`,
            )}
          </p>
        </Action>
      </td>
    </tr>
  );
}

export function LeaseOfKey({ id }: { id: bigint }) {
  const { data } = useLoad((signal) => readLease(id, false, signal), [id], { refreshMs: 2000 });
  const hex = id.toString(16);
  return (
    <span class="row">
      {identity.value!.isRoot ? (
        <a class="mono" href={href("leases", { id: hex })}>
          {hex}
        </a>
      ) : (
        <span class="mono">{hex}</span>
      )}
      {data && <Countdown lease={data} />}
    </span>
  );
}

function Countdown({ lease: { endMs, grantedTtl } }: { lease: Lease }) {
  const seconds = Math.max(0, Math.ceil((endMs - useNow()) / 1000));
  return (
    <span class="row nowrap">
      <Bar parts={[seconds]} total={grantedTtl} />
      <span role="timer">{clock(seconds)}</span>
    </span>
  );
}

/** Sends one request at a time, which leaves the browser's other connections free. */
async function readLeases(only: string, page: number, signal: AbortSignal) {
  const all = (await etcd.raw.lease.leaseLeases({}, { signal })).leases.map(({ id }) => id);
  const ids = all.filter((id) => only === "" || id.toString(16) === only).sort((a, b) => Number(a - b));
  const leases: Lease[] = [];
  for (const id of ids.slice((page - 1) * PAGE_LEASES, page * PAGE_LEASES))
    leases.push(await readLease(id, true, signal));
  const names = leases.flatMap(({ hex, keys }) =>
    keys.filter((key) => key.endsWith(`/${hex}`)).map((key) => key.slice(0, -hex.length - 1)),
  );
  const locks = [];
  for (const name of new Set(names.sort())) locks.push(await readLock(name, signal));
  return { count: ids.length, leases: leases.filter(({ grantedTtl }) => grantedTtl > 0), locks };
}

async function readLease(id: bigint, withKeys: boolean, signal: AbortSignal) {
  const { ttl, grantedTtl, keys } = await etcd.raw.lease.leaseTimeToLive({ id, keys: withKeys }, { signal });
  return {
    id,
    hex: id.toString(16),
    grantedTtl,
    endMs: Date.now() + 1000 * ttl,
    keys: keys.map(keyString).sort(),
  };
}

async function readLock(name: Key, signal: AbortSignal) {
  const oldest = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND, limit: SHOWN_CLAIMS };
  const { kvs, count } = await etcd.raw.kv.range(
    { ...encodeSpan(prefixSpan(`${name}/`)), ...oldest },
    { signal },
  );
  return { name, claims: kvs.map((kv) => decodeKeyValue(kv)), unlisted: count - kvs.length };
}
