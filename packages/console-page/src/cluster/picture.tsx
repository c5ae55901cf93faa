/** The members and their connections as a picture, and the changes of their roles as a list. */

import type { Condition } from "@etcd-ts/ops";
import { useRef } from "preact/hooks";
import { Card } from "../ui/elements.tsx";
import { number, t, timeOfDay } from "../ui/locale.ts";
import type { MemberState } from "./health.ts";
import { type ClusterProps, describe } from "./overview.tsx";

interface RoleChange {
  readonly atMs: number;
  readonly name: string;
  readonly condition: Condition;
  readonly term: number | undefined;
}

const CHANGES_MAX = 7;

export function Picture({ members, health: { links, leader } }: ClusterProps) {
  const points = onEllipse(members.length);
  const at = (member: MemberState) => points[members.indexOf(member)]!;
  const states = {
    connected: t("connected", "已连接"),
    broken: t("not connected", "未连接"),
    unknown: t("unknown", "未知"),
  };
  const texts = links.map(({ ends: [a, b], state }) => `${a.name} – ${b.name}: ${states[state]}`);
  return (
    <Card title={t("Topology", "拓扑")}>
      <div class="picture" style={{ height: `${members.length > 3 ? 44 * members.length : 132}px` }}>
        <svg role="img" aria-label={texts.join("; ") || t("No connections", "没有连接")}>
          {links.map(({ ends, state }, i) => {
            const [a, b] = [at(ends[0]), at(ends[1])];
            const [x, y] = [`${(a.x + b.x) / 2}%`, `${(a.y + b.y) / 2}%`];
            const isLeading = state === "connected" && ends.some((end) => end === leader);
            return (
              <g key={i} class={isLeading ? "leading" : state}>
                <title>{texts[i]}</title>
                <line x1={`${a.x}%`} y1={`${a.y}%`} x2={`${b.x}%`} y2={`${b.y}%`} />
                {state !== "connected" && (
                  <>
                    <circle cx={x} cy={y} r="9" />
                    <text x={x} y={y}>
                      {state === "broken" ? "×" : "?"}
                    </text>
                  </>
                )}
              </g>
            );
          })}
        </svg>
        <ul>
          {members.map((member) => {
            const { id, name, condition, report, entriesBehind } = member;
            const { tone, label } = describe(condition);
            const lag = number(entriesBehind);
            const { x, y } = at(member);
            return (
              <li key={String(id)} class={tone} style={{ left: `${x}%`, top: `${y}%` }}>
                <strong title={name}>{name}</strong>
                <small>{label}</small>
                {report?.hasLeader && (
                  <small>
                    {entriesBehind > 0 ? t(`${lag} behind`, `落后 ${lag} 条`) : t("Caught up", "已同步")}
                  </small>
                )}
              </li>
            );
          })}
        </ul>
      </div>
    </Card>
  );
}

/**
 * Returns positions in percent. They use the whole height, and leave room for a box at each side.
 */
function onEllipse(count: number): { x: number; y: number }[] {
  const angles = Array.from(
    { length: count },
    (_, i) => (2 * Math.PI * i) / count + (count === 2 ? -Math.PI / 2 : 0),
  );
  const lowest = Math.min(...angles.map(Math.cos));
  return angles.map((angle) => ({
    x: 50 + (count === 3 ? 34 : 30) * Math.sin(angle),
    y: count < 3 ? 50 : (100 * (1 - Math.cos(angle))) / (1 - lowest),
  }));
}

export function Timeline({ members }: Pick<ClusterProps, "members">) {
  const past = useRef({ last: new Map<bigint, RoleChange>(), changes: [] as RoleChange[] }).current;
  const before = past.last;
  past.last = new Map();
  for (const { id, name, condition, status } of members) {
    const last = before.get(id);
    const term = condition === "leader" ? status?.raftTerm : undefined;
    const isNewTerm = term !== undefined && last?.term !== undefined && term !== last.term;
    const isNew = condition !== "waiting" && (condition !== last?.condition || isNewTerm);
    const change = isNew ? { atMs: Date.now(), name, condition, term } : last;
    if (change) past.last.set(id, change);
    if (isNew) past.changes = [change!, ...past.changes].slice(0, CHANGES_MAX);
  }
  return (
    <Card title={t("Seen since this view was opened", "打开此视图以来的变化")}>
      <ol class="timeline">
        {past.changes.map(({ atMs, name, condition, term }) => (
          <li key={atMs + name} class={describe(condition).tone}>
            <time>{timeOfDay(atMs)}</time>
            <span class="dot">
              <strong>{name}</strong> {describe(condition).clause}
              {term !== undefined && t(` in term ${term}`, `（任期 ${term}）`)}
            </span>
          </li>
        ))}
      </ol>
    </Card>
  );
}
