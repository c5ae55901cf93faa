/** Users and roles, and which role permits what. Without the root role, users see themselves. */

import { keyBytes } from "@etcd-ts/base";
import type { PermissionType } from "@etcd-ts/proto";
import { useState } from "preact/hooks";
import {
  contains,
  decodeSpan,
  END,
  encodeSpan,
  keySpan,
  parseKey,
  prefixSpan,
  type Span,
  shortKey,
} from "../keys/key.ts";
import { etcd, identity, readRole, rolesOf } from "../session.ts";
import { Action, type Fields, useSubmit } from "../ui/dialog.tsx";
import { Await, Button, Card, Choice, Empty, Field, Notice, Table } from "../ui/elements.tsx";
import { t } from "../ui/locale.ts";
import { href, navigate, route } from "../ui/route.ts";
import { useLoad } from "../ui/use-load.ts";

type Access = Awaited<ReturnType<typeof readAccess>>;

/** Indexed by `PermissionType`. */
const accessNames = () => [t("Read", "读"), t("Write", "写"), t("Read and write", "读写")];
const RootAction: typeof Action = (props) => (identity.value!.isRoot ? <Action {...props} /> : <span />);

export function AccessView() {
  return (
    <div class="page">
      <header class="row">
        <h1>{t("Users and roles", "用户与角色")}</h1>
      </header>
      <Await value={useLoad(readAccess, [])}>
        {(access) => (
          <>
            {!access.isEnabled && (
              <Notice>
                {t(
                  "Authentication is off, so every client may do everything. To turn it on, add the user root with a password, and run: etcdctl auth enable",
                  "认证未启用，任何客户端都可以执行任何操作。要启用，请添加带密码的 root 用户并运行：etcdctl auth enable",
                )}
              </Notice>
            )}
            {access.users.length > 0 && <Check {...access} />}
            <Users {...access} />
            <Roles {...access} />
          </>
        )}
      </Await>
    </div>
  );
}

async function readAccess(signal: AbortSignal) {
  const { user, isRoot } = identity.value!;
  const users = [];
  for (const name of isRoot ? await etcd.auth.users() : [user])
    users.push({ name, roles: await etcd.auth.rolesOf(name, { signal }) });
  const roles = [];
  for (const name of new Set(isRoot ? [...(await etcd.auth.roles()), "root"] : users[0]!.roles))
    roles.push(await readRole(name));
  return { users, roles, isEnabled: !isRoot || (await etcd.auth.status()).enabled };
}

function Check({ users }: Access) {
  const { user, key } = route.value.parameters;
  const { onSubmit } = useSubmit((fields) => navigate(href("access", fields)));
  return (
    <Card title={t("May this user access this key?", "此用户可以访问此键吗？")}>
      <form class="row check" onSubmit={onSubmit}>
        <Field label={t("User", "用户")} name="user" list="users" defaultValue={user ?? ""} required />
        <datalist id="users">
          {users.map(({ name }) => (
            <option key={name} value={name} />
          ))}
        </datalist>
        <Field label={t("Key", "键")} name="key" class="mono" defaultValue={key ?? ""} required />
        <Button type="submit" class="primary">
          {t("Check", "检查")}
        </Button>
      </form>
      {user && key && <Verdicts user={user} name={parseKey(key)} />}
    </Card>
  );
}

function Verdicts({ user, name }: { user: string; name: string }) {
  return (
    <Await value={useLoad(() => rolesOf(user), [user, name])}>
      {(roles) => (
        <ul class="list" aria-live="polite">
          {(["readable", "writable"] as const).map((kind, type) => {
            const grants = roles
              .flatMap((role) =>
                role[kind]
                  .filter((span) => contains([span], name))
                  .map((span) => `${role.name} (${describe(span)})`),
              )
              .join(", ");
            return (
              <li key={kind}>
                <span class={`badge ${grants ? "good" : "bad"}`}>
                  {accessNames()[type]}: {grants ? t("allowed", "允许") : t("denied", "拒绝")}
                </span>{" "}
                {grants
                  ? t(`through role ${grants}`, `通过角色 ${grants}`)
                  : t(`no role of ${user} permits it`, `${user} 的角色均无此权限`)}
              </li>
            );
          })}
        </ul>
      )}
    </Await>
  );
}

function Users({ users, roles: all }: Access) {
  return (
    <Card
      title={t("Users", "用户")}
      actions={
        <RootAction
          title={t("Add a user", "添加用户")}
          verb={t("Add user", "添加用户")}
          icon="plus"
          run={(fields) =>
            etcd.auth.addUser(fields.name!, fields.noPassword ? null : confirmedPassword(fields))
          }
        >
          <Field label={t("Name", "名称")} name="name" required />
          <NewUserPassword />
        </RootAction>
      }
    >
      {users.length === 0 ? (
        <Empty icon="user" title={t("No users", "没有用户")} />
      ) : (
        <Table head={[t("Name", "名称"), t("Roles", "角色"), ""]}>
          {users.map(({ name, roles }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td>
                {roles.map((role) => (
                  <span key={role} class="chip">
                    {role}
                    <RootAction
                      isCompact
                      icon="close"
                      title={t(`Revoke ${role} from ${name}`, `撤销 ${name} 的角色 ${role}`)}
                      verb={t("Revoke", "撤销")}
                      isDangerous
                      run={() => etcd.auth.revokeRole(name, role)}
                    >
                      <p>
                        {t(
                          "The user loses this role's permissions at once.",
                          "该用户将立即失去此角色的权限。",
                        )}
                      </p>
                    </RootAction>
                  </span>
                ))}
              </td>
              <td class="number">
                <RootAction
                  title={t(`Grant a role to ${name}`, `向 ${name} 授予角色`)}
                  verb={t("Grant role", "授予角色")}
                  run={({ role }) => etcd.auth.grantRole(name, role!)}
                >
                  <Choice
                    label={t("Role", "角色")}
                    name="role"
                    required
                    options={[
                      [""],
                      ...all.filter((role) => !roles.includes(role.name)).map((role) => [role.name]),
                    ]}
                  />
                </RootAction>{" "}
                <RootAction
                  isCompact
                  icon="key"
                  title={t(`Change the password of ${name}`, `修改 ${name} 的密码`)}
                  verb={t("Change", "修改")}
                  run={(fields) => etcd.auth.changePassword(name, confirmedPassword(fields))}
                >
                  <PasswordFields />
                  <p>
                    {t(
                      "The user's clients must sign in again with the new password.",
                      "该用户的客户端必须使用新密码重新登录。",
                    )}
                  </p>
                </RootAction>
                <RootAction
                  isCompact
                  icon="trash"
                  title={t(`Delete user ${name}`, `删除用户 ${name}`)}
                  verb={t("Delete", "删除")}
                  isDangerous
                  run={() => etcd.auth.deleteUser(name)}
                >
                  <p>
                    {t(
                      "The user's clients lose access at once. Their keys remain.",
                      "该用户的客户端将立即失去访问权限，其键会保留。",
                    )}
                  </p>
                </RootAction>
              </td>
            </tr>
          ))}
        </Table>
      )}
    </Card>
  );
}

function NewUserPassword() {
  const [hasPassword, setHasPassword] = useState(true);
  return (
    <>
      {hasPassword && <PasswordFields />}
      <label class="row">
        <input
          type="checkbox"
          name="noPassword"
          onChange={(event) => setHasPassword(!event.currentTarget.checked)}
        />
        {t("No password", "不设密码")}
      </label>
      {!hasPassword && (
        <Notice>
          {t(
            "This user can sign in only with a client certificate. If it is root and has none, enabling authentication locks you out.",
            "该用户只能通过客户端证书登录。如果该用户是 root 且没有证书，启用认证后你将无法登录。",
          )}
        </Notice>
      )}
    </>
  );
}

function PasswordFields() {
  const masked = { type: "password", autocomplete: "new-password", required: true } as const;
  return (
    <>
      <Field label={t("Password", "密码")} name="password" {...masked} />
      <Field label={t("Confirm password", "确认密码")} name="confirmation" {...masked} />
    </>
  );
}

/** A typing error in the password of root would lock everyone out. */
function confirmedPassword({ password, confirmation }: Fields): string {
  if (password !== confirmation) throw new Error(t("The passwords do not match.", "两次输入的密码不一致。"));
  return password!;
}

function Roles({ roles }: Access) {
  function grant(name: string, { type, scope, key = "", end = "" }: Fields) {
    const from = parseKey(key);
    const range =
      scope === "range"
        ? { key: keyBytes(from), rangeEnd: keyBytes(parseKey(end)) }
        : encodeSpan(scope === "key" ? keySpan(from) : prefixSpan(from));
    return etcd.raw.auth.roleGrantPermission({
      name,
      perm: { permType: Number(type) as PermissionType, ...range },
    });
  }
  return (
    <Card
      title={t("Roles", "角色")}
      actions={
        <RootAction
          title={t("Add a role", "添加角色")}
          verb={t("Add role", "添加角色")}
          icon="plus"
          run={({ name }) => etcd.auth.addRole(name!)}
        >
          <Field label={t("Name", "名称")} name="name" required />
        </RootAction>
      }
    >
      <Table head={[t("Name", "名称"), t("Permissions", "权限"), ""]}>
        {roles.map(({ name, permissions, isRoot }) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            <td>
              {isRoot && <span class="muted">{t("All keys, and administration", "所有键及管理操作")}</span>}
              {permissions.map(({ permType, key, rangeEnd }, i) => {
                const keys = describe(decodeSpan({ key, rangeEnd }));
                return (
                  <span key={i} class="chip">
                    {accessNames()[permType]}: {keys}
                    <RootAction
                      isCompact
                      icon="close"
                      title={t(`Revoke ${keys} from ${name}`, `撤销 ${name} 对${keys} 的权限`)}
                      verb={t("Revoke", "撤销")}
                      isDangerous
                      run={() => etcd.raw.auth.roleRevokePermission({ role: name, key, rangeEnd })}
                    >
                      <p>
                        {t(
                          "All users with this role lose the permission at once.",
                          "拥有此角色的所有用户将立即失去该权限。",
                        )}
                      </p>
                    </RootAction>
                  </span>
                );
              })}
            </td>
            <td class="number">
              {!isRoot && (
                <>
                  <RootAction
                    title={t(`Grant a permission to ${name}`, `向 ${name} 授予权限`)}
                    verb={t("Grant permission", "授予权限")}
                    run={(fields) => grant(name, fields)}
                  >
                    <PermissionFields />
                  </RootAction>{" "}
                  <RootAction
                    isCompact
                    icon="trash"
                    title={t(`Delete role ${name}`, `删除角色 ${name}`)}
                    verb={t("Delete", "删除")}
                    isDangerous
                    run={() => etcd.auth.deleteRole(name)}
                  >
                    <p>
                      {t(
                        "All users with this role lose its permissions at once.",
                        "拥有此角色的所有用户将立即失去其权限。",
                      )}
                    </p>
                  </RootAction>
                </>
              )}
            </td>
          </tr>
        ))}
      </Table>
    </Card>
  );
}

function PermissionFields() {
  const [scope, setScope] = useState("prefix");
  const scopes: Fields = {
    prefix: t("Prefix", "前缀"),
    key: t("Key", "键"),
    range: t("Range", "范围"),
    all: t("All keys", "所有键"),
  };
  return (
    <>
      <div class="row">
        <Choice label={t("Access", "权限")} name="type" options={Object.entries(accessNames())} />
        <Choice
          label={t("Scope", "作用范围")}
          name="scope"
          options={Object.entries(scopes)}
          onChange={(event) => setScope(event.currentTarget.value)}
        />
      </div>
      {scope !== "all" && (
        <Field
          label={scope === "range" ? t("From", "起始键") : scopes[scope]!}
          name="key"
          class="mono"
          required
        />
      )}
      {scope === "range" && (
        <Field label={t("To (exclusive)", "结束键（不含）")} name="end" class="mono" required />
      )}
    </>
  );
}

function describe([from, to]: Span): string {
  const key = shortKey(from);
  if (to === END) return from === "\0" ? t("all keys", "所有键") : t(`keys from ${key}`, `从 ${key} 起的键`);
  if (to === keySpan(from)[1]) return `${t("key", "键")} ${key}`;
  return to === prefixSpan(from)[1]
    ? `${t("prefix", "前缀")} ${key}`
    : `${t("range", "范围")} [${key}, ${shortKey(to)})`;
}
