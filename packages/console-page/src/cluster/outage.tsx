/** What every view says about the connection to the page's member, and the way to the others. */

import { Metrics } from "@etcd-ts/ops";
import {
  ANY_MEMBER,
  httpGet,
  identity,
  isLate,
  membership,
  offlineReason,
  onlineAtMs,
  state,
} from "../session.ts";
import { Empty, ErrorText, Icon } from "../ui/elements.tsx";
import { t, timeOfDay } from "../ui/locale.ts";
import { href, route } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";
import { consoleUrl } from "./console-url.ts";

/**
 * The link to another member's console. It is undefined in `etcdctl console`, which fails over by
 * itself, and whose members may serve no console.
 */
export function consoleHref(clientUrls: readonly string[]): string | undefined {
  const hash = href(route.value.view, route.value.parameters);
  return localStorage.secret ? undefined : consoleUrl(clientUrls, { protocol: location.protocol, hash });
}

export function ConnectionBadge() {
  if (state.value === "offline") return <span class="badge bad dot">{t("Offline", "已断开")}</span>;
  if (state.value === "no-leader") return <span class="badge bad dot">{t("No leader", "没有领导者")}</span>;
  if (state.value !== "online") return null;
  if (isLate.value) return <span class="badge warn dot">{t("Waiting…", "等待中…")}</span>;
  // The badge is not green, because it says nothing about the other members.
  const { members = [], ownId } = membership.value ?? {};
  const name = members.length > 1 && members.find(({ id }) => id === ownId)?.name;
  const connected = name ? t(`Connected to ${name}`, `已连接到 ${name}`) : t("Connected", "已连接");
  return (
    <span class="badge dot connection" title={connected}>
      {identity.value?.user || connected}
    </span>
  );
}

export function OutageNotice({ isInClusterView }: { isInClusterView: boolean }) {
  const isOffline = state.value === "offline";
  // The cluster view says more about a missing leader, and must not jump during an election.
  if (!isOffline && (state.value !== "no-leader" || isInClusterView)) return null;
  const { members = [], ownId } = membership.value ?? {};
  // In `etcdctl console`, no member serves the page.
  const name = !localStorage.secret && members.length > 1 && members.find(({ id }) => id === ownId)?.name;
  const member = name
    ? t(`${name}, which serves this page,`, `提供此页面的成员 ${name} `)
    : t("The member", "该成员");
  const since = onlineAtMs.value && timeOfDay(onlineAtMs.value);
  return (
    <div class="notice bad outage" role="alert">
      <Icon name="warning" />
      <span>
        {isOffline
          ? t(`${member} is not responding. Reconnecting…`, `${member}没有响应，正在重新连接…`)
          : t(`${member} has no leader. Writes fail.`, `${member}没有领导者，写入会失败。`)}{" "}
        {since
          ? t(`What you see may be out of date since ${since}.`, `自 ${since} 起，显示的内容可能已过时。`)
          : t("What you see may be out of date.", "显示的内容可能已过时。")}
        {isOffline && (
          <small>
            <ErrorText error={offlineReason.value} />
          </small>
        )}
      </span>
      {!isOffline && identity.value?.isRoot && (
        <a href={href("cluster")}>{t("Show the cluster", "查看集群")}</a>
      )}
      {members.map(({ id, name, clientUrls }) => {
        const link = id !== ownId && consoleHref(clientUrls);
        return (
          link && (
            <a key={link} href={link}>
              {t(`Open the console of ${name}`, `打开 ${name} 的控制台`)}
            </a>
          )
        );
      })}
    </div>
  );
}

/** The view for a user who cannot be identified. The member's own metrics need no login. */
export function WithoutLeader() {
  const { data } = useLoad(
    async () => Metrics.parse((await httpGet(ANY_MEMBER, "/metrics", AbortSignal.timeout(4000))).text),
    [],
    { refreshMs: 1000 },
  );
  const [known, active] = ["known", "active"].map(
    (kind) =>
      data
        ?.series(`etcd_network_${kind}_peers`)
        .filter(({ labels, value }) => value > 0 && labels.Local !== labels.Remote).length,
  );
  return (
    <Empty icon="lock" title={t("Signing in needs a leader", "登录需要领导者")}>
      {data &&
        t(
          `The member is connected to ${active} of its ${known} peers.`,
          `该成员有 ${known} 个对等成员，已连接 ${active} 个。`,
        )}
      <span>{t("This page continues when a leader is elected.", "选出领导者后，此页面将自动继续。")}</span>
    </Empty>
  );
}
