/** Rates and latencies since the view was opened, from the differences between scrapes. */

import type { Metrics } from "@etcd-ts/ops";
import { useLayoutEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { Card } from "../ui/elements.tsx";
import { rounded, t, timeOfDay } from "../ui/locale.ts";
import type { MemberState } from "./health.ts";
import { notReportedBy } from "./overview.tsx";

type Point = ReturnType<typeof measure>;

interface PlotProps {
  readonly title: string;
  readonly unit: string;
  /** The members that the latest point leaves out. */
  readonly missing: readonly MemberState[];
  readonly points: readonly Point[];
  readonly series: readonly (readonly [name: keyof Point, label: string])[];
}

const STEP_MS = 2000;
const WINDOW_MS_MIN = 30_000;
const WINDOW_MS_MAX = 300_000;
const HEIGHT = 124;
const COLORS = ["accent", "second"];
const REQUESTS = "etcd_server_request_duration_seconds";

export function Plots({ members }: { members: readonly MemberState[] }) {
  const past = useRef({ members, atMs: 0, points: [] as Point[] });
  const { members: before, atMs } = past.current;
  if (before !== members && Date.now() - atMs >= STEP_MS && members.some(({ metrics }) => metrics)) {
    const recent = past.current.points.filter(({ atMs }) => atMs > Date.now() - WINDOW_MS_MAX);
    past.current = { members, atMs: Date.now(), points: atMs ? [...recent, measure(before, members)] : [] };
  }
  const { points } = past.current;
  const missing = members.filter(({ metrics }) => !metrics);
  const [writes, reads] = [t("Writes", "写"), t("Reads", "读")];
  return (
    <div class="plots">
      <Plot
        title={t("Requests per second", "每秒请求数")}
        unit=""
        missing={missing}
        points={points}
        series={[
          ["writes", writes],
          ["reads", reads],
        ]}
      />
      <Plot
        title={t("Request latency, p99", "请求延迟 p99")}
        unit=" ms"
        missing={missing}
        points={points}
        series={[
          ["writeMs", writes],
          ["readMs", reads],
        ]}
      />
      <Plot
        title={t("Disk latency, p99", "磁盘延迟 p99")}
        unit=" ms"
        missing={missing}
        points={points}
        series={[
          ["fsyncMs", "WAL"],
          ["commitMs", t("Commit", "提交")],
        ]}
      />
    </div>
  );
}

/** Rates are sums over the members, and latencies are those of the slowest. Null means no data. */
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
    changes.length === 0
      ? null
      : changes
          .flatMap(({ change, seconds }) => methods.map((method) => calls(change, method) / seconds))
          .reduce((a, b) => a + b, 0);
  const p99 = (name: string, filters = [{}]) => {
    const values = changes.flatMap(({ change }) =>
      filters.flatMap((filter) => change.quantile(name, 0.99, filter) ?? []),
    );
    return values.length > 0 ? 1000 * Math.max(...values) : null;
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

function Plot({ title, unit, missing, points, series }: PlotProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const text = (value?: number | null) => (typeof value === "number" ? rounded(value) + unit : "–");
  useLayoutEffect(() => {
    const element = box.current!;
    // A canvas knows no CSS variables, so an element resolves them for each drawing.
    const color = (name: string) => () => {
      element.style.outlineColor = `var(--${name})`;
      return getComputedStyle(element).outlineColor;
    };
    const axis = {
      stroke: color("muted"),
      grid: { stroke: color("line"), width: 1 },
      ticks: { show: false },
    };
    const options: uPlot.Options = {
      width: 0,
      height: HEIGHT,
      ms: 1,
      cursor: { y: false, drag: { x: false }, points: { show: false } },
      legend: { markers: { width: 0, fill: (_, i) => `var(--${COLORS[i - 1]})` } },
      scales: {
        x: { range: (_, from, to) => [Math.min(from, to - WINDOW_MS_MIN), to] },
        y: { range: [0, null] },
      },
      axes: [
        { ...axis, size: 24, space: 80, values: (_, times) => times.map(timeOfDay) },
        { ...axis, size: 48, space: 20 },
      ],
      series: [
        {},
        ...series.map(
          ([, label], i): uPlot.Series => ({
            label,
            stroke: color(COLORS[i]!),
            width: 2,
            points: { show: true, size: 3 },
            value: ({ data }, _, line, at) => text(data[line]![at ?? data[0].length - 1]),
          }),
        ),
      ],
    };
    const made = new uPlot(options, [[], [], []], element);
    plot.current = made;
    const observer = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      made.destroy();
    };
  }, [title]);
  // The plot is redrawn at each rendering, so that it also follows a change of the theme.
  useLayoutEffect(() => {
    const lines = series.map(([name]) => points.map((point) => point[name]));
    const peaks = lines.map(
      (line, i) => `${series[i]![1]}: ${t("peak", "峰值")} ${text(Math.max(0, ...line.map(Number)))}`,
    );
    plot.current!.setData([points.map(({ atMs }) => atMs), ...lines]);
    Object.assign(plot.current!.ctx.canvas, { role: "img", ariaLabel: peaks.join(", ") });
  });
  return (
    <Card
      title={title}
      actions={
        points.length === 0 ? (
          <small>{t("Measuring…", "测量中…")}</small>
        ) : (
          missing.length > 0 && <small>{notReportedBy(missing)}</small>
        )
      }
    >
      <div class="plot" ref={box} />
    </Card>
  );
}
