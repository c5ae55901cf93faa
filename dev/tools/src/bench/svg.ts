/** What the charts in docs/images share. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";

export const [OURS, UPSTREAM, GRAY] = ["#1f6feb", "#bc4c00", "#59636e"];

export function writeChart(path: string, title: string, width: number, height: number, elements: string[]) {
  const lines = [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="system-ui, sans-serif" font-size="14">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" rx="8" fill="#fff"/>',
    ...elements,
  ];
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${lines.join("\n")}</svg>\n`);
}

export function text(x: number, y: number, content: string, anchor = "start", color = "#1f2328"): string {
  const escaped = content.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  return `<text x="${x}" y="${y}" text-anchor="${anchor}" fill="${color}">${escaped}</text>`;
}
