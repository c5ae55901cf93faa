/**
 * A grid of box characters with centred headers. If a terminal is too narrow for it, the grid is
 * transposed: one line for each header, one column for each row. If that is too wide as well, each
 * row gets a grid of its own, with long cells broken.
 */

/** `width` is that of the terminal. If it is undefined, nothing is transposed or broken. */
export function tableText(
  headers: readonly string[],
  rows: readonly (readonly string[])[],
  width = Number.POSITIVE_INFINITY,
): string {
  const grid = gridText(headers, rows);
  if (rows.length === 0 || widthOf(grid) <= width) return grid;
  const transposed = transposedText(headers, rows);
  if (widthOf(transposed) <= width) return transposed;
  return rows.map((row) => transposedText(headers, [row], width)).join("");
}

/**
 * Number of columns of the terminal. Undefined if standard output is not a terminal. A terminal
 * that nobody has given a size, as in containers, reports 0.
 */
export function outputWidth(): number | undefined {
  const { isTTY, columns } = process.stdout;
  return isTTY && columns > 0 ? columns : undefined;
}

function widthOf(grid: string): number {
  return grid.indexOf("\n");
}

function gridText(headers: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = headers.map((header, i) => Math.max(header.length, ...rows.map((row) => row[i]!.length)));
  const head = line(headers.map((header, i) => centred(header, widths[i]!)));
  const body = rows.map((row) => line(row.map((cell, i) => cell.padStart(widths[i]!)))).join("");
  return framed(widths, `${head}${rows.length === 0 ? "" : rule(widths, "├", "┼", "┤")}${body}`);
}

/** A transposed grid, with the headers at the left. */
function transposedText(
  headers: readonly string[],
  rows: readonly (readonly string[])[],
  width = Number.POSITIVE_INFINITY,
): string {
  const headWidth = Math.max(...headers.map(({ length }) => length));
  const available = Math.max(width - headWidth - FRAME_WIDTH, 1);
  const lines = headers.flatMap((header, i) => {
    const cells = rows.map((row) => row[i]!);
    const parts = Math.max(1, ...cells.map(({ length }) => Math.ceil(length / available)));
    return Array.from({ length: parts }, (_, part) => [
      part === 0 ? header : "",
      ...cells.map((cell) => cell.slice(part * available, (part + 1) * available)),
    ]);
  });
  const widths = [0, ...rows.keys()].map((_, i) => Math.max(...lines.map((cells) => cells[i]!.length)));
  return framed(widths, lines.map((cells) => line(cells.map((cell, i) => cell.padEnd(widths[i]!)))).join(""));
}

/** Width of the frame of a grid with two columns. */
const FRAME_WIDTH = "│  │  │".length;

function line(cells: readonly string[]): string {
  return `│ ${cells.join(" │ ")} │\n`;
}

function rule(widths: readonly number[], left: string, middle: string, right: string): string {
  return `${left}${widths.map((width) => "─".repeat(width + 2)).join(middle)}${right}\n`;
}

function framed(widths: readonly number[], body: string): string {
  return `${rule(widths, "┌", "┬", "┐")}${body}${rule(widths, "└", "┴", "┘")}`;
}

function centred(text: string, width: number): string {
  const left = Math.floor((width - text.length) / 2);
  return text.padStart(text.length + left).padEnd(width);
}
