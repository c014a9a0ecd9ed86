/* Measures the network traffic of an open page. Usage: tests/ui/run BUILD_DIR quiet URL
 * SECONDS. The program prints three lines of JSON for tests/bench/ui.py. They give the
 * bytes for loading the page, for SECONDS without any change, and for a change of one
 * app. */
import { createServer, connect, type AddressInfo } from "node:net";
import { chromium, type Page } from "playwright-core";

const SETTLE_MS = 3_000;
const pause = (ms: number) => new Promise((done) => setTimeout(done, ms));

/* Start a TCP proxy that counts all bytes between the browser and the master, in both
 * directions. */
async function counted(url: string): Promise<{ url: string; bytes: () => number; close: () => void }> {
  const to = new URL(url);
  let bytes = 0;
  const server = createServer((client) => {
    const master = connect(Number(to.port), to.hostname);
    for (const [from, into] of [[client, master], [master, client]]) {
      from.on("data", (data) => (bytes += data.length));
      from.on("error", () => into.destroy());
      from.pipe(into);
    }
  });
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, bytes: () => bytes, close: () => server.close() };
}

async function scaleFirstApp(page: Page, url: string): Promise<void> {
  const path = await page.locator("table.apps a.name").first().getAttribute("title");
  const app = (await (await fetch(`${url}/v2/apps${path}`)).json()) as { app: { instances: number } };
  const instances = app.app.instances + 1;
  await fetch(`${url}/v2/apps${path}`, { method: "PUT", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ instances }) });
  await page.locator("table.apps tr", { has: page.locator(`a[title="${path}"]`) }).getByText(new RegExp(`^${instances}$`)).waitFor();
}

async function main(): Promise<void> {
  const [url, seconds] = process.argv.slice(2);
  const link = await counted(url);
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM });
  const page = await browser.newPage();
  await page.goto(`${link.url}/ui/apps`);
  await page.locator("table.apps a.name").first().waitFor();
  await pause(SETTLE_MS);
  const begin = link.bytes();
  console.log(JSON.stringify({ first_bytes: begin }));
  await pause(Number(seconds) * 1000);
  const quiet = link.bytes();
  console.log(JSON.stringify({ quiet_bytes: quiet - begin }));
  await scaleFirstApp(page, url);
  await pause(SETTLE_MS);
  console.log(JSON.stringify({ change_bytes: link.bytes() - quiet }));
  await browser.close();
  link.close();
}

main().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
