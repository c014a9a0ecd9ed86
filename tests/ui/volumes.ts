/* Volumes on the page, and what the dialogs of deletions say about data. */
import { strict as assert } from "node:assert";
import type { Page } from "playwright-core";
import type { VolumeList } from "../../plugins/api/ui/page/data/types";
import { type Cluster, until } from "./cluster";

const SMALL = { cpus: 0.1, mem: 32, taskKillGracePeriodSeconds: 0 };
const DB = {
  ...SMALL,
  id: "/store/db",
  cmd: "echo >>data/log; echo start $(wc -l <data/log); exec sleep 1000",
  container: { type: "MESOS", volumes: [{ containerPath: "data", mode: "RW", persistent: { size: 100 } }] },
};

const row = (page: Page, state: string) => page.getByRole("table", { name: "Volumes" }).getByRole("row").filter({ hasText: state });
const volumes = async (cluster: Cluster) => ((await cluster.ask("GET", "/muster/volumes")) as VolumeList).volumes;
const isQuiet = async (cluster: Cluster) => ((await cluster.ask("GET", "/v2/deployments")) as unknown[]).length === 0;

async function confirm(page: Page, name: string, verb: string): Promise<void> {
  await page.getByLabel(/^Type/).fill(name);
  await page.getByRole("dialog").getByRole("button", { name: verb }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

export const volumeTests: [string, (w: { cluster: Cluster; page: Page }) => Promise<void>][] = [
  ["a volume is shown with its app and its host", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", DB);
    await page.goto(`${cluster.url}/ui/apps/store/db`);
    await row(page, "In use").getByRole("cell", { name: /^\d+ (KB|kB|B)$/ }).waitFor();
    const [{ host }] = await volumes(cluster);
    await row(page, "In use").getByRole("link", { name: host, exact: true }).click();
    await row(page, "In use").getByRole("link", { name: "/store/db" }).waitFor();
    await page.getByRole("navigation", { name: "Breadcrumb" }).getByRole("link", { name: "Cluster" }).click();
    await page.getByRole("link", { name: "Volumes" }).click();
    await row(page, "/store/db").getByRole("link", { name: host, exact: true }).waitFor();
  }],

  ["each way to more instances first speaks of empty volumes", async ({ cluster, page }) => {
    const warning = page.getByRole("dialog").getByText("Scaling up /store/db creates new, empty volumes.");
    await page.goto(`${cluster.url}/ui/apps/store/db`);
    await page.getByRole("button", { name: "Scale", exact: true }).click();
    await page.getByRole("dialog").getByLabel("Instances").fill("2");
    await warning.waitFor();
    await page.getByRole("dialog").getByLabel("Instances").fill("0");
    await warning.waitFor({ state: "detached" });
    await page.keyboard.press("Escape");
    await page.getByRole("link", { name: "Edit" }).click();
    await page.getByLabel("Instances", { exact: true }).fill("2");
    await page.getByRole("button", { name: "Save and deploy" }).click();
    await warning.waitFor();
    await page.goto(`${cluster.url}/ui/apps?group=/store`);
    await page.getByRole("button", { name: "Change group /store" }).click();
    await page.getByRole("menuitem", { name: "Scale all apps" }).click();
    await warning.waitFor();
  }],

  ["a database's password is hidden until a click", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { id: "/login", cmd: "true", instances: 0, env: { PASSWORD: "hunter1" } });
    await cluster.ask("PUT", "/v2/apps/login?force=true", { env: { PASSWORD: "hunter2" } });
    await until("no deployment runs", () => isQuiet(cluster));
    await page.goto(`${cluster.url}/ui/apps/login`);
    await page.getByText("It changes env.PASSWORD.").waitFor();
    await page.getByRole("button", { name: "Show JSON" }).click();
    assert.doesNotMatch(await page.locator("body").innerText(), /hunter/);
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Show values" }).click();
    await page.getByText("PASSWORD=hunter2").waitFor();
    await page.getByRole("link", { name: "Edit" }).click();
    assert.doesNotMatch(await page.getByLabel("JSON").inputValue(), /hunter/);
    assert.equal(await page.getByLabel("value 1").evaluate((field) => getComputedStyle(field).getPropertyValue("-webkit-text-security")), "disc");
    await page.getByLabel("NAME 1").fill("KEY");
    await page.getByRole("button", { name: "Save and deploy" }).click();
    assert.doesNotMatch(await page.getByRole("dialog").innerText(), /hunter/);
    await page.getByRole("dialog").getByRole("button", { name: "Show values" }).click();
    await page.getByRole("dialog").locator("ins", { hasText: "hunter2" }).waitFor();
    await cluster.ask("DELETE", "/v2/apps/login");
  }],

  ["a volume shows its last backup, what has failed, and what runs", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/apps/store/db`);
    await row(page, "No backup").waitFor();
    await until("no deployment runs", () => isQuiet(cluster));
    await cluster.ask("PUT", "/v2/apps/store/db", { backup: { to: "offsite", verify: { cmd: "./check.sh" } } });
    await row(page, "The backup target offsite does not exist.").waitFor();
    await page.getByText("keeps last 3, daily 7, weekly 4, monthly 6").waitFor();

    /* A real cluster would need a day to become overdue. */
    const [{ instance = "" }] = await volumes(cluster);
    const time = new Date(Date.now() - 3 * 86_400_000).toISOString();
    const json = {
      instances: [{ app: "/store/db", instance, to: "offsite", overdue: true, shrunk: "it has 0 bytes", backups: [{ id: "0a1b2c3d", time }], last: { ok: false, reason: "the <b>target</b> is full" }, trial: { ok: true, time, host: "host2", checked: true } }],
      operations: [{ id: "1", kind: "move", instance, to: "host3", state: "copying", note: "pass 2" }, { id: "2", kind: "restore", instance, state: "done" }],
    };
    await page.route(/muster\/backups/, (route) => route.fulfill({ json }));
    await page.reload();
    assert.match(await row(page, "Backup overdue").innerText(), /Backup 3.* ago, checked 3.* ago on host2\s+Backup failed\s+The <b>target<\/b> is full\.\s+Backup nearly empty\s+It has 0 bytes\.\s+Backup overdue\s+Moving\s+To host3: copying, pass 2\./);
    assert.equal(await row(page, "Restoring").count(), 0);
    await page.unrouteAll();
  }],

  ["the deletion of a group or an app names its data and the apps that depend on it", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { ...SMALL, id: "/store/web", cmd: "true", instances: 0, dependencies: ["/store/db"] });
    await cluster.ask("POST", "/v2/apps", { ...SMALL, id: "/report", cmd: "true", instances: 0, dependencies: ["/store"] });
    await until("no deployment runs", () => isQuiet(cluster));
    const [{ host }] = await volumes(cluster);
    const names = async (dependents: RegExp) => {
      await page.getByRole("list", { name: "Data" }).getByText(`/store/db has the volume data on ${host}.`).getByText("kept for 3 days").waitFor();
      assert.match(await page.getByRole("list", { name: "Dependent apps" }).innerText(), dependents);
    };
    await page.goto(`${cluster.url}/ui/apps?group=/store`);
    await page.getByRole("button", { name: "Change group /store" }).click();
    await page.getByRole("menuitem", { name: "Delete the group" }).click();
    await names(/^1 app depends .*: \/report$/);
    await page.goto(`${cluster.url}/ui/apps/store/db`);
    await page.getByRole("button", { name: "More actions" }).click();
    await page.getByRole("menuitem", { name: "Delete" }).click();
    await names(/^2 apps depend .*: \/report, \/store\/web$/);
    await confirm(page, "db", "Delete");
  }],

  ["kept data is restored, and other kept data is destroyed", async ({ cluster, page }) => {
    await until("the data is kept", async () => (await isQuiet(cluster)) && (await volumes(cluster)).some((v) => v.state === "kept"));
    await page.goto(`${cluster.url}/ui/apps/store/db`);
    await page.getByRole("heading", { name: "There is no app" }).waitFor();
    await row(page, "Kept").getByText(/^An old copy from .*, until /).waitFor();
    await cluster.ask("POST", "/v2/apps", DB);
    await page.getByRole("log").getByText("start 1").waitFor();
    await row(page, "In use").waitFor();
    await until("no deployment runs", () => isQuiet(cluster));
    await row(page, "Kept").getByRole("button", { name: "Restore" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Restore" }).click();
    await page.getByRole("log").getByText("start 2").waitFor();

    /* The instance that was replaced has left its data. */
    await until("the replaced data is kept", async () => (await volumes(cluster)).map((v) => v.state).sort().join() === "kept,used");
    await page.goto(`${cluster.url}/ui/volumes`);
    await row(page, "Kept").getByRole("button", { name: "Destroy" }).click();
    assert.ok(await page.getByRole("dialog").getByRole("button", { name: "Destroy" }).isDisabled());
    await confirm(page, "data", "Destroy");
    await row(page, "Kept").waitFor({ state: "detached" });
    await row(page, "In use").waitFor();

    /* The data of a stopped app is no leftover. */
    await cluster.ask("PUT", "/v2/apps/store/db?force=true", { instances: 0 });
    await row(page, "Current data").waitFor();
    assert.equal(await row(page, "Current data").getByRole("button").count(), 0);
  }],
];
