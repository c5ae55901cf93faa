/** The frame of the console: navigation, the state of the connection, and signing in. */

import { effect } from "@preact/signals";
import { render } from "preact";
import { useErrorBoundary } from "preact/hooks";
import { AccessView } from "./access/access-view.tsx";
import { ClusterView } from "./cluster/cluster-view.tsx";
import { LeasesView } from "./cluster/leases-view.tsx";
import { ConnectionBadge, OutageNotice, WithoutLeader } from "./cluster/outage.tsx";
import { SpaceView } from "./cluster/space-view.tsx";
import { contains, parseKey } from "./keys/key.ts";
import { PrefixView } from "./keys/prefix-view.tsx";
import { Tree } from "./keys/tree.tsx";
import { identity, isReadOnly, runSession, signIn, signOut, state } from "./session.ts";
import { Overlays, useSubmit } from "./ui/dialog.tsx";
import { Button, Empty, Failure, Field, Icon, Notice, type Parent, Spinner } from "./ui/elements.tsx";
import { language, t } from "./ui/locale.ts";
import { href, route } from "./ui/route.ts";
import { ValueView } from "./value/value-view.tsx";

const root = document.documentElement;
const LOGO = document.querySelector<HTMLLinkElement>("link[rel=icon]")!.href;

function App() {
  const { user, isRoot } = identity.value ?? {};
  const views = (
    [
      { name: "keys", icon: "key", title: t("Keys", "键"), View: KeysView },
      { name: "cluster", icon: "cluster", title: t("Cluster", "集群"), View: ClusterView },
      { name: "space", icon: "space", title: t("Space", "空间"), View: SpaceView },
      { name: "leases", icon: "clock", title: t("Leases", "租约"), View: LeasesView },
      { name: "access", icon: "user", title: t("Access", "权限"), View: AccessView },
    ] as const
  ).filter(({ name }) => isRoot || name === "keys" || name === "access");
  const current = views.find(({ name }) => name === route.value.view);
  const isLocked = state.value === "signed-out" || state.value === "expired";
  // The cluster view gets its data from all members, and knows best which of it is current.
  const isInClusterView = current?.name === "cluster";
  const isStale = (state.value === "offline" || state.value === "no-leader") && !isInClusterView;
  document.title = `${route.value.parameters.key?.slice(0, 100) ?? current?.title ?? ""} · etcd`;
  return (
    <>
      <header class="top">
        <span class="brand">
          <img src={LOGO} alt="" />
          etcd <span class="muted">{t("console", "控制台")}</span>
        </span>
        <nav aria-label={t("Views", "视图")}>
          {user !== undefined &&
            !isLocked &&
            views.map(({ name, icon, title }) => (
              <a key={name} href={href(name)} aria-current={name === current?.name && "page"}>
                <Icon name={icon} />
                {title}
              </a>
            ))}
        </nav>
        {isReadOnly.value && <span class="badge">{t("Read-only", "只读")}</span>}
        <ConnectionBadge />
        {sessionStorage.user && (
          <Button class="quiet" onClick={signOut}>
            {t("Sign out", "退出")}
          </Button>
        )}
        <Button class="quiet" lang={t("zh", "en")} onClick={switchLanguage}>
          {t("中文", "English")}
        </Button>
        <Button
          class="quiet"
          icon="theme"
          aria-label={t("Switch between light and dark", "切换浅色和深色")}
          onClick={switchTheme}
        />
      </header>
      <OutageNotice isInClusterView={isInClusterView} />
      {state.value === "signed-out" && <SignIn />}
      {state.value === "expired" && (
        <main class="center">
          <Empty icon="lock" title={t("This link has expired", "此链接已失效")}>
            {t(
              "Each link works once. Run etcdctl console again for a new one.",
              "每个链接只能使用一次。请重新运行 etcdctl console 获取新链接。",
            )}
          </Empty>
        </main>
      )}
      {/* Hidden and not removed, so that an edit survives when the same user signs in again. */}
      <main key={user} hidden={isLocked} class={isStale ? "stale" : ""}>
        {user === undefined ? (
          state.value === "no-leader" ? (
            <WithoutLeader />
          ) : (
            <Spinner />
          )
        ) : current ? (
          <Boundary key={current.name}>
            <current.View />
          </Boundary>
        ) : (
          <Empty
            icon="lock"
            title={t("This view does not exist, or needs the root role", "此视图不存在，或需要 root 角色")}
          />
        )}
      </main>
      <Overlays />
    </>
  );
}

function KeysView() {
  const { key, prefix = "" } = route.value.parameters;
  const path = parseKey(key || prefix);
  return (
    <div class="split">
      <Tree selected={{ path, isPrefix: !key }} />
      <Boundary key={path}>
        {!key ? (
          <PrefixView prefix={path} />
        ) : contains(identity.value!.readable, path) ? (
          <ValueView name={path} />
        ) : (
          <Empty icon="lock" title={t("You may not read this key", "你无权读取此键")} />
        )}
      </Boundary>
    </div>
  );
}

function Boundary({ children }: Parent) {
  const [error] = useErrorBoundary(reportError);
  return error ? (
    <div class="page">
      <Failure error={error} />
    </div>
  ) : (
    children
  );
}

function SignIn() {
  const { isBusy, error, onSubmit } = useSubmit(({ user = "", password = "" }) => signIn({ user, password }));
  return (
    <main class="center">
      <form class="card stack sign-in" onSubmit={onSubmit}>
        <h1>{t("Sign in", "登录")}</h1>
        <p class="muted">{t("This cluster requires an etcd user.", "此集群需要使用 etcd 用户登录。")}</p>
        {!isSecureContext && <Notice>{t("This connection is not encrypted.", "此连接未加密。")}</Notice>}
        <Field label={t("User", "用户")} name="user" autocomplete="username" required autofocus />
        <Field
          label={t("Password", "密码")}
          name="password"
          type="password"
          autocomplete="current-password"
        />
        <Failure error={error} />
        <Button type="submit" class="primary" disabled={isBusy}>
          {t("Sign in", "登录")}
        </Button>
      </form>
    </main>
  );
}

function switchLanguage() {
  language.value = localStorage.language = language.value === "zh" ? "en" : "zh";
}

function switchTheme() {
  const isDark = localStorage.theme
    ? localStorage.theme === "dark"
    : matchMedia("(prefers-color-scheme: dark)").matches;
  root.style.colorScheme = localStorage.theme = isDark ? "light" : "dark";
}

root.style.colorScheme = localStorage.theme ?? "";
effect(() => {
  root.lang = t("en", "zh-CN");
});
void runSession();
render(<App />, document.getElementById("app")!);
