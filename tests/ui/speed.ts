/* Measures the speed of the page. Usage: tests/ui/run BUILD_DIR speed URL. The program
 * prints the figures as one line of JSON for tests/bench/ui.py. It does not check the
 * figures against any limit. */
import { chromium, type Page } from "playwright-core";

const VIEWS = 7;
const SCROLL_MS = 4000;

declare global {
  interface Window {
    firstRowMs?: number;
  }
}

/* Runs in the page. Records the time from the start of the navigation until the browser
 * has drawn the first app. */
function noteFirstRow(): void {
  const look = () => {
    if (document.querySelector("table.apps a.name") !== null) {
      requestAnimationFrame(() => setTimeout(() => (window.firstRowMs = performance.now())));
      seen.disconnect();
    }
  };
  const seen = new MutationObserver(look);
  seen.observe(document, { childList: true, subtree: true });
}

/* Runs in the page. Scrolls down and up by 80 pixels per frame, and returns the times
 * between frames. */
async function scroll(ms: number): Promise<number[]> {
  const gaps: number[] = [];
  const begin = performance.now();
  let last = begin;
  let step = 80;
  for (;;) {
    await new Promise((done) => requestAnimationFrame(done));
    const now = performance.now();
    gaps.push(now - last);
    last = now;
    if (now - begin > ms) return gaps;
    const end = document.documentElement.scrollHeight - innerHeight;
    if (scrollY + step > end || scrollY + step < 0) step = -step;
    scrollBy(0, step);
  }
}

async function firstRow(page: Page, url: string): Promise<number> {
  await page.goto(url);
  const value = await page.waitForFunction(() => window.firstRowMs);
  return Number(await value.jsonValue());
}

async function main(): Promise<void> {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
  const url = `${process.argv[2]}/ui/apps`;
  const first: number[] = [];
  let gaps: number[] = [];
  for (let view = 0; view < VIEWS; view++) {
    /* A new context has an empty cache, like the browser of a new user. */
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 } });
    const page = await context.newPage();
    await page.addInitScript(noteFirstRow);
    first.push(await firstRow(page, url));
    if (view === VIEWS - 1) gaps = await page.evaluate(scroll, SCROLL_MS);
    await context.close();
  }
  await browser.close();
  console.log(JSON.stringify({ first_ms: first, gaps_ms: gaps }));
}

main().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
