/** Debian's Chromium without a window, and tabs that note everything a test must fail on. */
import { existsSync } from 'node:fs';
import axe from 'axe-core';
import { chromium } from 'playwright-core';
import type { Browser, BrowserContextOptions, Page } from 'playwright-core';
import { poll } from '../poll.ts';

export const chromiumPath = '/usr/bin/chromium';
/** Machines are shared. */
const deadlineMs = 60_000;

export function launchBrowser(
  executablePath = chromiumPath,
  flags: readonly string[] = [],
): Promise<Browser> {
  if (!existsSync(chromiumPath))
    throw new Error(`${chromiumPath} is missing: run 'scripts/setup.sh browser' as root`);
  // Without the last two, Chromium calls its vendor.
  const args = [
    '--disable-gpu',
    '--no-proxy-server',
    '--disable-background-networking',
    '--disable-component-update',
  ];
  return chromium.launch({ executablePath, args: [...args, ...flags] });
}

export class Tab {
  readonly page: Page;
  readonly origin: string;
  /** Console errors, uncaught exceptions, CSP reports, dialogs, requests to other hosts and findings of axe. */
  readonly problems: string[] = [];

  private constructor(page: Page, origin: string) {
    this.page = page;
    this.origin = origin;
  }

  /** Opens `url` in a profile of its own, which accepts the cluster's certificate. */
  static async open(
    browser: Browser,
    url: string,
    options: BrowserContextOptions = {},
  ): Promise<Tab> {
    const viewport = { width: 1360, height: 860 };
    const context = await browser.newContext({ viewport, ignoreHTTPSErrors: true, ...options });
    context.setDefaultTimeout(deadlineMs);
    const tab = new Tab(await context.newPage(), new URL(url).origin);
    const note = (text: string): void => void tab.problems.push(text);
    context.on('console', (one) => one.type() === 'error' && note(`console: ${one.text()}`));
    context.on('weberror', (one) => note(`exception: ${one.error().stack ?? one.error().message}`));
    context.on('dialog', (one) => {
      note(`dialog: ${one.message()}`);
      void one.dismiss();
    });
    context.on('request', (one) => {
      const { origin, protocol } = new URL(one.url());
      if (protocol !== 'blob:' && origin !== tab.origin)
        note(`request to another host: ${one.url()}`);
    });
    await context.addInitScript(
      `addEventListener('securitypolicyviolation', (e) => console.error('CSP', e.violatedDirective, e.blockedURI, e.sample))`,
    );
    await tab.page.goto(url);
    return tab;
  }

  /** Waits until the link that the tab was opened with has been exchanged for a session. */
  async loggedIn(): Promise<string> {
    const read = () => this.page.evaluate<string | null>(`localStorage.getItem('tessera-proof')`);
    return poll('the login', async () => (await read()) ?? undefined);
  }

  /** Loads the address afresh, as a bookmark does. */
  async visit(path: string): Promise<void> {
    await this.page.goto(`${this.origin}${path}`);
    await this.settled();
  }

  /** Waits until the page shows a heading, and nothing is loading. */
  async settled(): Promise<void> {
    await this.page.locator('h1').first().waitFor();
    await this.page.locator('[aria-busy="true"]').first().waitFor({ state: 'detached' });
  }

  /** Adds the findings of axe on the page as it is now to `problems`. */
  async audit(): Promise<void> {
    await this.page.evaluate(`typeof axe === 'object' || void (() => { ${axe.source} })()`);
    // A colour that is still fading in would be measured.
    await this.page.evaluate(
      'Promise.allSettled(document.getAnimations().filter((one) => one.effect.getComputedTiming().endTime < 5000).map((one) => one.finished))',
    );
    const { violations } = await this.page.evaluate<axe.AxeResults>(
      `axe.run({ iframes: false, preload: false, resultTypes: ['violations'] })`,
    );
    const { pathname } = new URL(this.page.url());
    for (const { id, nodes } of violations)
      for (const { target, failureSummary } of nodes.slice(0, 3))
        this.problems.push(`axe: ${pathname}: ${id}: ${target.join(' ')}: ${failureSummary}`);
  }
}
