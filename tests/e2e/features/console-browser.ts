/** The web console in Chromium, and the clusters that its tests use. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, type TestContext } from "node:test";
import { createClient } from "@etcd-ts/client";
import {
  Cluster,
  chromiumOptions,
  eventually,
  LONG_TIMEOUTS,
  ours,
  ServerProcess,
  upstream,
} from "@etcd-ts/harness";
import axe from "axe-core";
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from "playwright-core";

export interface Setup {
  readonly server: "ours" | "upstream";
  readonly size: number;
  readonly hasAuth: boolean;
}

export const withoutChromium = chromiumOptions() === undefined && "chromium is not on PATH";
export const ROOT_USER = { user: "root", password: "secret" };
const TIMEOUT_MS = 120_000;

let browser: Promise<Browser> | undefined;
after(async () => await (await browser)?.close());

async function newPage(t: TestContext, options: BrowserContextOptions = {}): Promise<Page> {
  browser ??= chromium.launch({ ...chromiumOptions(), timeout: 300_000 });
  const context = await (await browser).newContext({ locale: "en", reducedMotion: "reduce", ...options });
  t.after(() => context.close());
  context.setDefaultTimeout(TIMEOUT_MS);
  return await context.newPage();
}

/** Elections are slow, so that a busy machine causes none. `etcd` has all permissions. */
export async function startCluster(t: TestContext, { server, size, hasAuth }: Setup, flags: string[] = []) {
  const cluster = await Cluster.startIn(t, size, {
    program: server === "ours" ? ours("etcd") : upstream("etcd"),
    flags: [
      "--bcrypt-cost=4",
      "--election-timeout=10000",
      ...(server === "ours" ? ["--console"] : []),
      ...flags,
    ],
  });
  const member = cluster.members[0]!;
  const client = (credentials?: typeof ROOT_USER) => {
    const etcd = createClient({ endpoints: member.clientUrl, credentials, timeoutMs: TIMEOUT_MS });
    t.after(() => etcd.close());
    return etcd;
  };
  if (hasAuth) {
    const { auth } = client();
    await auth.addUser(ROOT_USER.user, ROOT_USER.password);
    await auth.addRole("root");
    await auth.grantRole("root", "root");
    await auth.enable();
  }
  return { cluster, member, etcd: client(hasAuth ? ROOT_USER : undefined) };
}

/** Runs `etcdctl console` until the test ends. */
export async function startLoopback(t: TestContext, flags: readonly string[], own: readonly string[] = []) {
  const etcdctl = new ServerProcess(ours("etcdctl"), [...LONG_TIMEOUTS, ...flags, "console", ...own]);
  t.after(() => etcdctl.stop("SIGKILL"));
  await etcdctl.logged("It works once");
  const link = await eventually(async () => /^(http\S+)\n/.exec(etcdctl.stdout)![1]!);
  return { etcdctl, link };
}

/** Our members serve the console themselves. Upstream's are reached through `etcdctl console`. */
export async function consoleUrl(t: TestContext, server: Setup["server"], clientUrl: string) {
  if (server === "ours") return `${clientUrl}/console`;
  return (await startLoopback(t, [`--endpoints=${clientUrl}`])).link;
}

/** Each scenario starts where the previous one has ended, so the first failure ends the run. */
export async function runScenarios<Scene extends { ui: ConsolePage }>(
  t: TestContext,
  scenarios: Record<string, (scene: Scene) => Promise<void>>,
  scene: Scene,
): Promise<void> {
  for (const [name, scenario] of Object.entries(scenarios)) {
    let hasPassed = false;
    await t.test(name, async () => {
      await scenario(scene);
      await scene.ui.assertNoFaults();
      hasPassed = true;
    });
    if (!hasPassed) break;
  }
}

export class ConsolePage {
  readonly page: Page;
  /** Uncaught errors, violations of the policy, alerts, and requests to other origins. */
  private readonly faults: string[] = [];

  private constructor(page: Page, origin: string) {
    this.page = page;
    page.on("pageerror", (error) => this.faults.push(String(error.stack)));
    page.on("console", (message) => {
      if (/Content.Security.Policy|Trusted/i.test(message.text())) this.faults.push(message.text());
    });
    page.on("request", (request) => {
      if (new URL(request.url()).origin !== origin) this.faults.push(request.url());
    });
    page.on("dialog", (dialog) => {
      if (dialog.type() === "alert") this.faults.push("alert");
      void dialog.accept().catch(() => {});
    });
  }

  static async open(t: TestContext, url: string, options?: BrowserContextOptions): Promise<ConsolePage> {
    const opened = new ConsolePage(await newPage(t, options), new URL(url).origin);
    await opened.page.goto(url);
    return opened;
  }

  async assertNoFaults(): Promise<void> {
    assert.deepEqual(this.faults, []);
    assert.deepEqual(await this.page.context().cookies(), []);
  }

  async signIn({ user, password } = ROOT_USER): Promise<void> {
    await this.page.getByLabel("User", { exact: true }).fill(user);
    await this.page.getByLabel("Password").fill(password);
    await this.button("Sign in").click();
  }

  /** Resolves when the previous view is gone. */
  async go(view: string, parameters: Record<string, string> = {}): Promise<void> {
    const hash = JSON.stringify(`#${view}?${new URLSearchParams(parameters)}`);
    await this.page.evaluate(`location.hash === ${hash} || new Promise((resolve) => {
      addEventListener("hashchange", () => setTimeout(resolve), { once: true });
      location.hash = ${hash};
    })`);
  }

  get dialog(): Locator {
    return this.page.getByRole("dialog");
  }

  button(name: string, within: Page | Locator = this.page): Locator {
    return within.getByRole("button", { name, exact: true });
  }

  link(name: string): Locator {
    return this.page.getByRole("link", { name, exact: true });
  }

  card(name: string): Locator {
    return this.page.getByRole("region", { name, exact: true });
  }

  /** A pane of the editor. */
  pane(name: string): Locator {
    return this.page.getByRole("textbox", { name, exact: true });
  }

  /** Waits until the text is visible. */
  shows(text: string | RegExp, within: Page | Locator = this.page): Promise<void> {
    return this.explained(within.getByText(text).filter({ visible: true }).first().waitFor());
  }

  /** Waits until the elements have exactly these texts, apart from the kind of white space. */
  lists(elements: Locator, expected: readonly string[]): Promise<void> {
    return eventually(async () => {
      const texts = (await elements.allInnerTexts()).map((text) => text.replace(/\s+/g, " ").trim());
      assert.deepEqual(texts, expected);
    });
  }

  /** Fills in the open dialog by its labels, confirms it, and waits for the success. */
  async confirm(verb: string, fields: Record<string, string> = {}): Promise<void> {
    for (const [label, value] of Object.entries(fields))
      await this.dialog.getByLabel(label, { exact: true }).fill(value);
    await this.button(verb, this.dialog).click();
    await this.explained(this.dialog.waitFor({ state: "detached" }));
  }

  /** The file that the action downloads. */
  async download(action: () => Promise<void>): Promise<Buffer> {
    const [download] = await Promise.all([this.page.waitForEvent("download"), action()]);
    return readFileSync(await download.path());
  }

  /** Fails on each finding of axe that is serious or critical. */
  async assertAccessible(): Promise<void> {
    if (!(await this.page.evaluate("'axe' in window"))) await this.page.evaluate(axe.source);
    const { violations } = await this.page.evaluate<axe.AxeResults>(
      'axe.run({ resultTypes: ["violations"] })',
    );
    const findings = violations
      .filter(({ impact }) => impact === "serious" || impact === "critical")
      .flatMap(({ id, nodes }) =>
        nodes.map(({ html, failureSummary }) => `${id}: ${html} ${failureSummary}`),
      );
    assert.deepEqual(findings, [], this.page.url());
  }

  /** Adds the text of the page to a timeout. */
  private explained(wait: Promise<void>): Promise<void> {
    return wait.catch(async (error) =>
      assert.fail(`${error}\n${(await this.page.innerText("body")).slice(0, 2000)}`),
    );
  }
}
