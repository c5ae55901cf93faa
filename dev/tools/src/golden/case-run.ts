/** What a gRPC or HTTP case works with: its servers, its masks and its transcripts. */
import { Mask } from "./mask.ts";
import { Sandbox } from "./sandbox.ts";

/** Lines of text, grouped under a title for each request. */
export class Transcript {
  readonly lines: string[] = [];

  title(text: string): void {
    if (this.lines.length > 0) this.lines.push("");
    this.lines.push(`## ${text}`);
  }

  line(text: string): void {
    this.lines.push(...text.split("\n"));
  }
}

export class CaseRun {
  readonly mask = new Mask();
  readonly sandbox: Sandbox;
  readonly files = new Map<string, Transcript>();
  private readonly name: string;

  constructor(name: string, binDir: string) {
    this.name = name;
    this.sandbox = new Sandbox(binDir, this.mask);
  }

  /** The transcript `CASE` or `CASE.PART`. */
  file(part?: string): Transcript {
    const name = part ? `${this.name}.${part}` : this.name;
    if (!this.files.has(name)) this.files.set(name, new Transcript());
    return this.files.get(name)!;
  }
}
