/* Takes the manual's screenshots of a real cluster. Arguments: DIRECTORY first-app|shop
 * Each scene needs a fresh network from with-dockerd, because an agent's DNS server outlives it. */
import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { chromium, type Page } from "playwright-core";
import type { Stats } from "../../plugins/api/ui/page/data/types";
import { settled } from "./changes";
import { Cluster, MUSTER, until } from "./cluster";

const [IMAGES, SCENE] = process.argv.slice(2);
const WIDTH = 1240;
const MINUTE_MS = 60_000;
/* with-dockerd removes the cgroups whose names begin with the name of its directory. */
const CGROUPS = basename(dirname(process.env.MUSTER_TEST_DOCKER_SOCKET ?? ""));

/* The agents share one network, so each gets its own ports. */
const hostFlags = (n: number) => [`--hostname=host${n}`, `--resources=cpus:4;mem:8192;disk:20000;ports:[31${n}00-31${n}99]`];

class OneHost extends Cluster {
  protected override flags(): string[] {
    return [...super.flags(), "--services", "--gateway", `--cgroups_root=${CGROUPS}-1`];
  }
}

class ThreeHosts extends OneHost {
  private agents: ChildProcess[] = [];

  protected override flags(): string[] {
    return [...super.flags(), ...hostFlags(1)];
  }

  override async start(): Promise<void> {
    await super.start();
    const common = [`--master=${new URL(this.masterUrl).host}`, "--ip=127.0.0.1", "--containerizers=mesos"];
    const own = (n: number) => [...hostFlags(n), `--port=506${n}`, `--work_dir=${this.dir}/host${n}`, `--cgroups_root=${CGROUPS}-${n}`];
    this.agents = [2, 3].map((n) => spawn(MUSTER, ["agent", ...common, ...own(n)], { stdio: "ignore" }));
    await until("all agents have registered", async () => ((await this.ask("GET", "/muster/nodes")) as { nodes: unknown[] }).nodes.length === 3);
  }

  override async end(): Promise<void> {
    await super.end();
    this.agents.forEach((agent) => agent.kill("SIGKILL"));
  }
}

async function save(page: Page, name: string, height: number): Promise<void> {
  await page.screenshot({ path: join(IMAGES, `${name}.png`), clip: { x: 0, y: 0, width: WIDTH, height } });
  console.log(`${name}.png`);
}

/* Follow the steps of the tutorial, with its own definition. */
async function takeFirstApp(cluster: Cluster, page: Page): Promise<void> {
  const tutorial = readFileSync(join(IMAGES, "../mesos/first-app.md"), "utf8");
  await cluster.ask("POST", "/v2/apps", JSON.parse(/```json\n([^`]*)/.exec(tutorial)?.[1] ?? ""));
  await settled(cluster, "/web");
  await page.goto(`${cluster.url}/ui/apps/web`);
  await page.getByText("receives traffic").nth(1).waitFor();
  await page.getByRole("log").getByText("GET").nth(5).waitFor();
  await save(page, "first-app", 760);

  await cluster.ask("PUT", "/v2/apps/web", { env: { GREETING: "Welcome" } });
  await settled(cluster, "/web");
  await cluster.ask("PUT", "/v2/apps/web", { cmd: "python3 -m http.server $PORT0" });
  await page.getByRole("row", { name: /404/ }).nth(1).waitFor();
  await save(page, "first-app-update", 604);
}

/* Real graphs would need an hour of traffic, so the browser gets sample data. */
function sampleStats(): Stats {
  const from = Date.now() - 60 * MINUTE_MS;
  const curve = (valueAt: (minute: number) => number) => Array.from({ length: 60 }, (_, minute) => (minute < 6 ? null : valueAt(minute)));
  const load = (minute: number) => 6 + 2 * Math.sin(minute / 6) + 0.4 * Math.sin(minute * 1.7);
  const total = (rates: (number | null)[]) => Math.round(rates.reduce((sum: number, rate) => sum + 60 * (rate ?? 0), 0));
  const series = {
    requests: curve(load),
    errors: curve((minute) => (minute === 40 ? 0.7 : 0)),
    slow: curve((minute) => Math.max(0, load(minute) - 6) / 20),
    cpus: curve((minute) => load(minute) / 50),
    mem: curve((minute) => (minute === 40 ? 72 : 54)),
  };
  return {
    from_ms: from, step_ms: MINUTE_MS, series,
    totals: { requests: total(series.requests), errors: total(series.errors), slow: total(series.slow) },
    releases: [6, 22, 40, 41].map((minute, n) => ({ at_ms: from + minute * MINUTE_MS, app: "/shop/web", number: n + 1, failed: minute === 40 })),
  };
}

async function takeShop(cluster: Cluster, page: Page): Promise<void> {
  const server = { cmd: "python3 -m http.server $PORT0", portDefinitions: [{ name: "http" }], healthChecks: [{ protocol: "HTTP", path: "/", intervalSeconds: 5 }] };
  const apps = [
    { id: "/shop/web", ...server, instances: 3, expose: [{ as: 80, host: "shop.example.org", protocol: "http" }] },
    { id: "/shop/db", ...server, cpus: 0.5, mem: 256 },
    { id: "/shop/worker", ...server, instances: 2 },
    { id: "/shop/mailer", cmd: "echo SMTP_HOST is not set >&2; exit 3", backoffSeconds: 300 },
    { id: "/shop/search", ...server, mem: 65536 },
  ];
  for (const app of apps) await cluster.ask("POST", "/v2/apps", { cpus: 0.1, mem: 64, ...app });
  for (const { id } of apps.slice(0, 3)) await settled(cluster, id);

  await page.goto(`${cluster.url}/ui/apps`);
  await page.getByRole("row", { name: /Running.* of \d+ MB/ }).filter({ hasNotText: "unknown" }).nth(2).waitFor();
  await save(page, "apps", 570);

  await page.goto(`${cluster.url}/ui/cluster`);
  await page.locator("a.host").nth(2).waitFor();
  await save(page, "cluster", 610);

  await page.goto(`${cluster.url}/ui/apps/shop/web`);
  await page.getByRole("log").getByText("GET").nth(5).waitFor();
  await save(page, "app", 925);

  await page.route(/\/muster\/stats/, (route) => route.fulfill({ json: sampleStats() }));
  await page.reload();
  await page.locator(".graph canvas[width]").nth(4).waitFor();
  await page.locator(".stats").screenshot({ path: join(IMAGES, "graphs.png") });

  await cluster.ask("PUT", "/muster/jobs/shop.report", {
    description: "Sends the daily sales report.", schedules: [{ cron: "30 2 * * *", timezone: "Europe/Berlin" }],
    run: { cpus: 0.1, mem: 64, cmd: "echo Reading orders; sleep 2; echo Report sent" },
  });
  await page.goto(`${cluster.url}/ui/jobs/shop.report`);
  for (const n of [0, 1]) {
    await cluster.ask("POST", "/muster/jobs/shop.report/runs", {});
    await page.getByRole("row", { name: /Succeeded/ }).nth(n).waitFor();
  }
  await page.getByRole("log").getByText("Report sent").waitFor();
  await save(page, "job", 720);
}

async function takeScene(): Promise<void> {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ["--disable-gpu"] });
  const page = await browser.newPage({ viewport: { width: WIDTH, height: 1400 } });
  page.setDefaultTimeout(2 * MINUTE_MS);
  const [cluster, take] = SCENE === "first-app" ? [new OneHost(), takeFirstApp] : [new ThreeHosts(), takeShop];
  await cluster.start();
  await take(cluster, page).finally(() => cluster.end());
  await browser.close();
}

void takeScene();
