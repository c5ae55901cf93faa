/** Rates and latencies since the view was opened, from the differences between scrapes. */

import type { Metrics } from "@etcd-ts/doctor";
import { useRef, useState } from "preact/hooks";
import { Card } from "../ui/elements.tsx";
import { rounded, t, timeOfDay } from "../ui/locale.ts";
import type { MemberState } from "./health.ts";

type Point = ReturnType<typeof measure>;
type Series = readonly [name: keyof Point, label: string];

const STEP_MS = 2000;
const WINDOW_MS_MIN = 30_000;
const WINDOW_MS_MAX = 300_000;
const REQUESTS = "etcd_server_request_duration_seconds";

export function Plots({ members }: { members: readonly MemberState[] }) {
  const past = useRef({ members, atMs: 0, points: [] as Point[] });
  const { members: before, atMs } = past.current;
  if (before !== members && Date.now() - atMs >= STEP_MS && members.some(({ metrics }) => metrics)) {
    const recent = past.current.points.filter(({ atMs }) => atMs > Date.now() - WINDOW_MS_MAX);
    past.current = { members, atMs: Date.now(), points: atMs ? [...recent, measure(before, members)] : [] };
  }
  const { points } = past.current;
  const [writes, reads] = [t("Writes", "写"), t("Reads", "读")];
  return (
    <div class="plots">
      <Plot
        title={t("Requests per second", "每秒请求数")}
        unit=""
        points={points}
        series={[
          ["writes", writes],
          ["reads", reads],
        ]}
      />
      <Plot
        title={t("Request latency, p99", "请求延迟 p99")}
        unit=" ms"
        points={points}
        series={[
          ["writeMs", writes],
          ["readMs", reads],
        ]}
      />
      <Plot
        title={t("Disk latency, p99", "磁盘延迟 p99")}
        unit=" ms"
        points={points}
        series={[
          ["fsyncMs", "WAL"],
          ["commitMs", t("Commit", "提交")],
        ]}
      />
    </div>
  );
}

/** Rates are sums over the members, and latencies are those of the slowest. NaN means no data. */
function measure(before: readonly MemberState[], members: readonly MemberState[]) {
  const changes = members.flatMap(({ id, metrics, scrapedMs }) => {
    const earlier = before.find((other) => other.id === id);
    return metrics && earlier?.metrics && scrapedMs > earlier.scrapedMs
      ? { change: metrics.since(earlier.metrics), seconds: (scrapedMs - earlier.scrapedMs) / 1000 }
      : [];
  });
  const calls = (change: Metrics, grpc_method: string) =>
    change.get("grpc_server_started_total", { grpc_method }) ?? 0;
  const rate = (...methods: string[]) =>
    changes
      .flatMap(({ change, seconds }) => methods.map((method) => calls(change, method) / seconds))
      .reduce((a, b) => a + b, changes.length > 0 ? 0 : Number.NaN);
  const p99 = (name: string, filters = [{}]) => {
    const values = changes.flatMap(({ change }) =>
      filters.flatMap((filter) => change.quantile(name, 0.99, filter) ?? []),
    );
    return values.length > 0 ? 1000 * Math.max(...values) : Number.NaN;
  };
  return {
    atMs: Date.now(),
    writes: rate("Put", "DeleteRange", "Txn"),
    reads: rate("Range", "RangeStream"),
    writeMs: p99(REQUESTS, [{ type: "Put" }, { type: "DeleteRange" }, { type: "Txn" }]),
    readMs: p99(REQUESTS, [{ type: "Range" }]),
    fsyncMs: p99("etcd_disk_wal_fsync_duration_seconds"),
    commitMs: p99("etcd_disk_backend_commit_duration_seconds"),
  };
}

function Plot({
  title,
  unit,
  points,
  series,
}: {
  title: string;
  unit: string;
  points: readonly Point[];
  series: readonly Series[];
}) {
  const [pointed, setPointed] = useState<Point>();
  const endMs = points.at(-1)?.atMs ?? Date.now();
  const windowMs = Math.max(WINDOW_MS_MIN, endMs - (points[0]?.atMs ?? endMs));
  const peak = (name: keyof Point) => Math.max(0, ...points.map((point) => point[name] || 0));
  const highest = Math.max(1, ...series.map(([name]) => peak(name)));
  const step = 10 ** Math.floor(Math.log10(highest));
  const top = Math.ceil(highest / step) * step;
  const x = ({ atMs }: Point) => 100 - (100 * (endMs - atMs)) / windowMs;
  const line = (name: keyof Point) =>
    points
      .map((point, i) =>
        Number.isNaN(point[name])
          ? ""
          : `${Number.isFinite(points[i - 1]?.[name]) ? "L" : "M"}${x(point)} ${100 - (100 * point[name]) / top}h0`,
      )
      .join("");
  const text = (value = Number.NaN) => (Number.isNaN(value) ? "–" : rounded(value) + unit);
  function onPointerMove({ clientX, currentTarget }: PointerEvent) {
    const { left, width } = (currentTarget as Element).getBoundingClientRect();
    setPointed(points.find((point) => x(point) >= (100 * (clientX - left)) / width));
  }
  return (
    <Card title={title}>
      <div class="plot">
        <div class="row">
          {series.map(([name, label], i) => (
            <span key={name} class={`legend series-${i}`}>
              {label} <strong>{text((pointed ?? points.at(-1))?.[name])}</strong>
            </span>
          ))}
        </div>
        <small>
          {points.length === 0
            ? t("Measuring…", "测量中…")
            : series.some(([name]) => line(name))
              ? text(top)
              : t("No samples", "没有样本")}
        </small>
        <svg
          viewBox="0 0 100 100"
          preserveAspectRatio="none"
          role="img"
          onPointerMove={onPointerMove}
          onPointerLeave={() => setPointed(undefined)}
          aria-label={series
            .map(([name, label]) => `${label}: ${t("peak", "峰值")} ${text(peak(name))}`)
            .join(", ")}
        >
          <path d={`M0 0h100M0 50h100M0 100h100${pointed ? `M${x(pointed)} 0v100` : ""}`} />
          {series.map(([name], i) => (
            <path key={name} class={`series-${i}`} d={line(name)} />
          ))}
        </svg>
        <small class="row">
          <span class="grow">{timeOfDay(endMs - windowMs)}</span>
          {timeOfDay(pointed?.atMs ?? endMs)}
        </small>
      </div>
    </Card>
  );
}
