/* The tests of jobs. Each test goes on where the one before has ended. */
import { strict as assert } from "node:assert";
import type { Page } from "playwright-core";
import type { Cluster } from "./cluster";

const press = (page: Page, name: string) => page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
const SMALL = { cpus: 0.1, mem: 32 };

export const jobTests: [string, (w: { cluster: Cluster; page: Page }) => Promise<void>][] = [
  ["a job is started, shows the output of each attempt, and is stopped and deleted", async ({ cluster, page }) => {
    await cluster.ask("PUT", "/muster/jobs/shop.dump", {
      description: "<img src=x>", schedules: [{ cron: "30 2 1 1 * 2090", timezone: "Asia/Tokyo" }],
      run: { ...SMALL, cmd: 'echo "<b>try $MUSTER_JOB_ATTEMPT</b>"; [ $MUSTER_JOB_ATTEMPT = 2 ] && exec sleep 1000', restart: { retries: 1 } },
    });
    await page.goto(`${cluster.url}/ui/jobs`);
    await page.getByRole("row", { name: /shop\.dump.*Not run yet.*Asia\/Tokyo/ }).getByRole("link").click();
    await page.getByRole("cell", { name: "Sun 1 Jan 2090, 02:30" }).first().waitFor();
    await page.getByText("<img src=x>").waitFor();
    await page.getByRole("button", { name: "Start" }).click();
    await press(page, "Start");
    await page.getByRole("log").getByText("<b>try 2</b>").waitFor();
    await page.getByLabel("Attempt").selectOption({ index: 0 });
    await page.getByRole("log").getByText("<b>try 1</b>").waitFor();
    await page.getByRole("region", { name: "Run" }).getByRole("link").last().click();
    await page.getByRole("link", { name: "job shop.dump" }).click();
    await page.getByRole("log").getByText("<b>try 2</b>").waitFor();
    await page.getByRole("button", { name: "Stop" }).click();
    await press(page, "Stop");
    await page.getByRole("row", { name: /Stopped.*Manual/ }).waitFor();
    await page.getByRole("button", { name: "Delete" }).click();
    await page.getByLabel(/^Type/).fill("shop.dump");
    await press(page, "Delete");
    await page.getByRole("heading", { name: "No jobs yet" }).waitFor();
  }],

  ["a release that a job has failed links to the run, and the job needs attention", async ({ cluster, page }) => {
    await cluster.ask("PUT", "/muster/jobs/migrate", { run: { ...SMALL, cmd: "echo no such table; exit 3" } });
    await cluster.ask("POST", "/v2/apps", { id: "/migrated", ...SMALL, cmd: "sleep 1000", release: { before: "migrate" } });
    await page.goto(`${cluster.url}/ui/apps/migrated`);
    await page.getByRole("link", { name: /^run \w+ of the job migrate$/ }).first().click();
    await page.getByRole("row", { name: /Failed.*Release.* 3$/ }).waitFor();
    await page.getByRole("log").getByText("no such table").waitFor();
    await page.keyboard.press("g");
    await page.keyboard.press("j");
    await page.getByRole("button", { name: "Needs attention 1" }).waitFor();
    await cluster.ask("DELETE", "/v2/apps/migrated?force=true");
  }],

  ["a cause shows its consequences on request", async ({ cluster, page }) => {
    const status = (await cluster.ask("GET", "/muster/status")) as object;
    const causes = [{ key: "host/one", severity: "critical", text: "/web is down", details: [{ key: "masters", text: "no master may fail" }] }];
    await page.route("**/muster/status", (route) => route.fulfill({ json: { ...status, causes } }));
    try {
      await page.goto(`${cluster.url}/ui/cluster`);
      await page.getByText("There is an outage.").waitFor();
      await page.getByText("no master may fail").waitFor({ state: "hidden" });
      await page.getByText("1 consequence").click();
      await page.getByText("no master may fail").waitFor();
    } finally {
      await page.unroute("**/muster/status");
    }
  }],

  ["the problem of a job is shown once", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/cluster`);
    await page.getByText("The last run of the job migrate has failed.").waitFor();
    await page.goto(`${cluster.url}/ui/jobs`);
    await page.getByRole("button", { name: "Needs attention 1" }).waitFor();
  }],

  ["the list of 10,000 jobs draws few rows, and stays while the leader loads the jobs", async ({ page }) => {
    /* The event spares the wait for the next poll. */
    const answer = async (status: number, json: object) => {
      await page.route(/\/muster\/jobs/, (route) => route.fulfill({ status, json }));
      await page.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
    };
    try {
      await answer(200, { jobs: Array.from({ length: 10_000 }, (_, n) => ({ id: `job-${n}` })) });
      await page.getByText("10,000 jobs").waitFor();
      assert.ok((await page.getByRole("row").count()) < 100);
      await answer(503, { message: "The leading master has not loaded the jobs yet. Try again." });
      await page.getByText("has not loaded the jobs yet").waitFor();
      await page.getByPlaceholder("Find a job").fill("9999");
      await page.getByRole("link", { name: "job-9999" }).waitFor();
      await answer(501, { message: "This master runs no job scheduler." });
      await page.getByText("Jobs are not enabled in this cluster.").waitFor();
    } finally {
      await page.unrouteAll({ behavior: "ignoreErrors" });
    }
  }],
];
