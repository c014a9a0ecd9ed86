/* A team's everyday tasks on the screen of a Compose project. Each result is checked outside the page. */
import { strict as assert } from "node:assert";
import type { Locator, Page } from "playwright-core";
import { checkAccess } from "./access";
import { until } from "./cluster";
import { RECEIVER, type Shop } from "./shop";
import { signIn } from "./signin";

const [WEB, DB] = [8001, 8002];
const PASSWORD = "a long password";

const button = (within: Page | Locator, name: string | RegExp) => within.getByRole("button", { name, exact: true });
const card = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
const dialog = (page: Page) => page.getByRole("dialog");
const tab = (page: Page, name: string) => page.getByRole("navigation", { name: "Project" }).getByRole("link", { name });
const promisesToKeep = (page: Page) => dialog(page).getByText("Deploys keep this setting").waitFor();
const warnsOfApply = (page: Page) => dialog(page).getByText("The next deploy overwrites this change").waitFor();

const textOf = async (shop: Shop, path: string) => JSON.stringify(await shop.ask("GET", path));
const projectOf = async (shop: Shop) => (await shop.ask("GET", "/muster/projects/shop?releases=true")) as { state: string; release?: { number: number } };
const settled = (shop: Shop) => until("no deployment runs", async () => (await textOf(shop, "/v2/deployments")) === "[]");

async function serves(shop: Shop, port: number, text: string, host?: string): Promise<void> {
  await until(`port ${port} serves "${text}"`, async () => (await shop.visit(port, host)) === text);
  await settled(shop);
}

async function confirm(page: Page, verb: string): Promise<void> {
  await button(dialog(page), verb).click();
  await dialog(page).waitFor({ state: "detached" });
}

async function choose(page: Page, menu: string | RegExp, item: string): Promise<void> {
  await button(page, menu).click();
  await page.getByRole("menuitem", { name: item, exact: true }).click();
}

async function openAs(shop: Shop, page: Page, user: string, password: string): Promise<void> {
  await page.context().clearCookies();
  await page.goto(`${shop.url}/ui/apps/shop`);
  await signIn(page, user, password);
  await card(page, "Services").waitFor();
}

export const projectTests: [string, (w: { cluster: Shop; page: Page }) => Promise<void>][] = [
  ["the command that the page shows deploys a Compose file", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/projects`);
    await signIn(page, "admin", cluster.password);
    await button(page, "Deploy a Compose file").click();
    const [login, deploy] = (await dialog(page).locator("pre").innerText()).split("\n");
    assert.equal(login, `muster login ${cluster.url}`);
    cluster.writeFile("hello");
    await cluster.run(...deploy.split(" ").slice(1));
    await serves(cluster, WEB, "hello sesame");
    await cluster.ask("PUT", "/muster/jobs/shop.report", { run: { cmd: "echo 3 orders today", docker: { image: "busybox" }, networks: [{ mode: "container", name: "muster" }] }, schedules: [{ id: "yearly", cron: "0 3 29 2 *" }] });
    await confirm(page, "Close");
    await page.getByRole("link", { name: /^shop Running/ }).waitFor();
  }],

  ["the address of the group leads to the whole project", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/apps/shop`);
    await page.getByRole("heading", { name: "shop Running" }).waitFor();
    await card(page, "Addresses").getByText(String(WEB)).waitFor();
    assert.deepEqual(await card(page, "Services").getByRole("link").allInnerTexts(), ["db", "web"]);
    await card(page, "Releases").getByRole("listitem").filter({ hasText: /Release 1.*Succeeded.*db, web: added.*by admin/ }).waitFor();
    await page.getByRole("table", { name: "Volumes" }).getByText("In use").waitFor();
    await button(page, "Run report").click();
    await confirm(page, "Start");
    await until("the job has run", async () => ((await cluster.ask("GET", "/muster/jobs/shop.report")) as { successCount: number }).successCount === 1);
    await page.goBack();
  }],

  ["the logs of services and jobs are merged in the order of their times", async ({ cluster, page }) => {
    await cluster.run("task", "exec", "shop/db", "sh", "-c", "echo one order >/data/index.html; echo a late line >/proc/1/fd/1");
    await tab(page, "Logs").click();
    const log = page.getByRole("log");
    for (const text of ["web is ready", "3 orders today", "a late line"]) await log.getByText(text).waitFor();
    assert.match(await log.innerText(), /is ready\n.*is ready\n.*\d\d:\d\d:\d\d report\.\w+ +3 orders today\n.*\d\d:\d\d:\d\d db\.\w+ +a late line/);
    await checkAccess(page, "logs");
    await page.getByLabel("Service", { exact: true }).selectOption("web");
    await log.getByText("a late line").waitFor({ state: "detached" });
    await log.getByText("web is ready").waitFor();
  }],

  ["a backup is set up, made and listed, and undoes what a terminal has written", async ({ cluster, page }) => {
    await tab(page, "Overview").click();
    await button(page, "Set up backups of db").click();
    await button(page, "Add target").click();
    await page.getByLabel("Name", { exact: true }).fill("offsite");
    await page.getByLabel("URL").fill(cluster.backups);
    await page.getByLabel("I have saved it").check();
    await button(page, "Test and add").click();
    await promisesToKeep(page);
    cluster.keepEdit("db", await dialog(page).locator("pre").innerText());
    await confirm(page, "Save");
    await settled(cluster);
    await button(page, "Back up now: db").click();
    await confirm(page, "Back up");
    const backups = page.getByRole("list", { name: "Backups of db" });
    const id = await backups.locator("code").first().innerText();
    assert.ok((await cluster.run("volume", "backups", "shop/db")).includes(id));

    const opened = page.waitForEvent("websocket", (socket) => socket.url().includes("/ui/exec/")).then((socket) => socket.waitForEvent("framereceived"));
    await choose(page, "Actions for db", "Terminal");
    await opened;
    await page.locator(".terminal textarea").pressSequentially("echo oops >/data/index.html\n");
    await serves(cluster, DB, "oops");
    await tab(page, "Overview").click();
    await until("the first trial has ended", async () => (await textOf(cluster, "/muster/backups")).includes('"trial"'));
    await button(backups, `Restore ${id}`).click();
    await page.getByLabel(/^Type/).fill("db");
    await checkAccess(page, "restore");
    await confirm(page, "Restore");
    await serves(cluster, DB, "one order");
    await card(page, "Backups").getByText("The restore completed").waitFor();
  }],

  ["an alert is added, and its test arrives", async ({ cluster, page }) => {
    await tab(page, "Settings").click();
    await button(page, "Add alert").click();
    await page.getByLabel("Name", { exact: true }).fill("team");
    await page.getByLabel("Send to").selectOption("webhook");
    await page.getByLabel("URL").fill(RECEIVER);
    await checkAccess(page, "alert");
    await confirm(page, "Add");
    await button(page, "Test team").click();
    await page.getByText("The receiver has accepted the test.").waitFor();
    assert.match(cluster.alerts.join(""), /"state": ?"test"/);
    assert.match(await textOf(cluster, "/muster/alerts"), /"apps":"\/shop"/);
  }],

  ["an admin approves a setting, and withdraws it", async ({ cluster, page }) => {
    await button(page, "Approve a setting").click();
    await page.getByLabel("Service", { exact: true }).fill("web");
    await page.getByLabel("Setting, as").fill("cap_add=NET_ADMIN");
    await button(page, "Continue").click();
    await confirm(page, "Approve");
    assert.match(await textOf(cluster, "/muster/approvals"), /\/shop\/web.*NET_ADMIN/);
    await button(page, /^Withdraw /).waitFor();
    await checkAccess(page, "settings-admin");
    await button(page, /^Withdraw /).click();
    await confirm(page, "Withdraw");
    assert.doesNotMatch(await textOf(cluster, "/muster/approvals"), /NET_ADMIN/);
  }],

  ["a viewer sees the project, and is offered no change", async ({ cluster, page }) => {
    const { link } = (await cluster.ask("POST", "/muster/users", { name: "ann", role: "viewer", apps: "/shop" })) as { link: string };
    await cluster.ask("POST", "/muster/people/welcome", { invitation: link.split("/").pop(), password: PASSWORD });
    await openAs(cluster, page, "ann", PASSWORD);
    await button(page, "Signed in as ann viewer").waitFor();
    await page.getByRole("list", { name: "Backups of db" }).waitFor();
    await card(page, "Jobs").waitFor();
    assert.deepEqual(await page.locator("main button:not(.fold)").allInnerTexts(), ["Actions", "Actions"]);
    await button(page, "Actions for web").click();
    assert.deepEqual(await page.getByRole("menuitem").allInnerTexts(), ["Logs"]);
    for (const name of ["Variables", "Settings"]) assert.equal(await tab(page, name).count(), 0);
  }],

  ["a deployer changes a variable, is told of the next apply, and rolls the release back", async ({ cluster, page }) => {
    await cluster.ask("PATCH", "/muster/users/ann", { role: "deployer", hosts: "*.example.org", ports: `${WEB}-${DB}` });
    const before = (await projectOf(cluster)).release?.number;
    await page.goto(`${cluster.url}/ui/projects/shop?tab=settings`);
    await button(page, "Change GREETING of web").click();
    assert.doesNotMatch(await card(page, "Environment variables").innerText(), /hello/);
    await dialog(page).getByLabel("Value").fill("welcome");
    await warnsOfApply(page);
    await confirm(page, "Deploy");
    await serves(cluster, WEB, "welcome sesame");
    await page.locator(".notice", { hasText: "The next deploy overwrites" }).getByText("environment.GREETING").waitFor();
    await checkAccess(page, "settings");
    await tab(page, "Overview").click();
    await page.getByText("Restoring a backup requires the operator role.").waitFor();
    await button(page, `Roll back to release ${before}`).click();
    await dialog(page).getByRole("term").getByText("environment.GREETING").waitFor();
    assert.doesNotMatch(await page.locator("body").innerText(), /hello|welcome/);
    await checkAccess(page, "rollback");
    await confirm(page, "Roll back");
    await serves(cluster, WEB, "hello sesame");
  }],

  ["a deployer adds a domain, and no screen is green while its certificate fails", async ({ cluster, page }) => {
    await cluster.run("https", "enable", "--email=ops@example.org", `--directory=${RECEIVER.replace("http", "https")}/directory`);
    await button(page, "Add domain").click();
    await page.getByLabel("Domain", { exact: true }).fill("https://Shop.example.org/");
    assert.ok(await button(dialog(page), "Add").isDisabled(), "the database is not proposed");
    await page.getByLabel("Service", { exact: true }).selectOption("web");
    await promisesToKeep(page);
    cluster.keepEdit("web", await dialog(page).locator("pre").innerText());
    await checkAccess(page, "domain");
    await confirm(page, "Add");
    await serves(cluster, 80, "hello sesame", "shop.example.org");
    await page.getByRole("heading", { name: "shop Certificate error" }).waitFor();
    await page.locator(".certificates").getByText("failing").waitFor();
    await checkAccess(page, "project-deployer");
    await page.getByRole("navigation", { name: "Main" }).getByRole("link", { name: "Services" }).click();
    await page.getByRole("row", { name: /web.*Certificate error/ }).waitFor();
    await page.getByRole("alert").getByText("shop.example.org").first().waitFor();
    await checkAccess(page, "apps");
    await page.getByRole("link", { name: "Open project /shop" }).click();
    /* With the lines that the dialogs have given, the file matches the cluster. */
    await cluster.run("diff", "-f", "compose.yaml", "-f", "edits.yaml");
    await button(page, /^Remove shop.example.org/).click();
    await confirm(page, "Remove");
    await serves(cluster, 80, "", "shop.example.org");
    await serves(cluster, WEB, "hello sesame");
  }],

  ["a deployer stops the project, sets a secret, and starts it with its data", async ({ cluster, page }) => {
    await button(page, "Stop").click();
    await confirm(page, "Stop");
    await page.getByRole("heading", { name: "shop Stopped" }).waitFor();
    await until("no task is left", async () => !(await textOf(cluster, "/muster/tasks")).includes("shop"));
    await settled(cluster);
    await tab(page, "Settings").click();
    await button(page, "Set shop/key").click();
    await dialog(page).getByLabel("Value").fill("poppy");
    await button(page, "Continue").click();
    await warnsOfApply(page);
    await confirm(page, "Store");
    await settled(cluster);
    await button(page, "Start").click();
    await confirm(page, "Start");
    await serves(cluster, WEB, "hello poppy");
    await serves(cluster, DB, "one order");
  }],

  ["a deployer adds a stored variable, and removes it", async ({ cluster, page }) => {
    await tab(page, "Variables").click();
    await button(page, "Add variable").click();
    await dialog(page).getByLabel("Name").fill("COMPOSE_FILE");
    await dialog(page).getByLabel("Value").fill("poppy");
    await button(dialog(page), "Store").click();
    await dialog(page).getByText("cannot be stored").waitFor();
    await dialog(page).getByLabel("Name").fill("WORD");
    await confirm(page, "Store");
    assert.match(await cluster.run("compose", "variables"), /^WORD /m);
    await button(page, "Remove WORD").click();
    await page.getByLabel(/^Type/).fill("WORD");
    await confirm(page, "Remove");
    assert.doesNotMatch(await cluster.run("compose", "variables"), /WORD/);
    await tab(page, "Settings").click();
  }],

  ["a user changes their password, and stays signed in", async ({ cluster, page }) => {
    await choose(page, /^Signed in as ann/, "Change password");
    await page.getByLabel("Current password").fill(PASSWORD);
    for (const label of ["New password", "Confirm password"]) await page.getByLabel(label).fill("a longer password");
    await button(dialog(page), "Change").click();
    await page.getByText("Your password was changed.").waitFor();
    await page.reload();
    await card(page, "Environment variables").waitFor();
    await openAs(cluster, page, "ann", "a longer password");
  }],

  ["the history has sentences, and the cluster names the command for a new host", async ({ cluster, page }) => {
    await cluster.ask("DELETE", "/muster/alerts/mutes/shop%2Fdb");
    await tab(page, "History").click();
    await page.getByText("The alerts of db of the project shop were unmuted.").waitFor();
    const history = await textOf(cluster, "/muster/timeline?limit=1000");
    assert.match(history, /A restore of db of the project shop was asked for/);
    assert.equal(/The request [^"]*/.exec(history)?.[0], undefined);
    await openAs(cluster, page, "admin", cluster.password);
    await page.getByRole("link", { name: "Cluster", exact: true }).click();
    await button(page, "Add host").click();
    await page.getByLabel("Hostname").fill("host2");
    assert.equal(await dialog(page).locator("pre").innerText(), "muster agent token host2");
  }],

  ["all other screens are accessible", async ({ cluster, page }) => {
    await checkAccess(page, "add-host");
    const { tasks: [{ id, node, framework }] } = (await cluster.ask("GET", "/muster/tasks")) as { tasks: Record<string, string>[] };
    const screens = {
      projects: "projects", project: "projects/shop", app: "apps/shop/db", group: "apps?group=/shop", edit: "edit/shop/web", task: `tasks/${id}`, jobs: "jobs", job: "jobs/shop.report",
      deployments: "deployments", secrets: "secrets", cluster: "cluster", host: `nodes/${node}`, volumes: "volumes", alerts: "alerts", frameworks: "frameworks", framework: `frameworks/${framework}`, people: "people",
    };
    const faults: string[] = [];
    for (const [name, path] of Object.entries(screens)) {
      await page.goto(`${cluster.url}/ui/${path}`, { waitUntil: "networkidle" });
      await page.locator("h1").first().waitFor();
      await page.locator("details").evaluateAll((all) => all.forEach((one) => one.setAttribute("open", "")));
      await checkAccess(page, name).catch((error: Error) => faults.push(error.message));
    }
    assert.ok(faults.length === 0, faults.join("\n"));
    await button(page, "Add user").evaluate((one) => one.setAttribute("aria-label", "Invite"));
    await assert.rejects(checkAccess(page, "spoiled"), /label-content-name-mismatch/);
  }],

  ["a failed release says why, and an order is not given on an outdated plan", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/projects/shop`);
    await button(page, "Stop").click();
    await dialog(page).getByText("web: stop").waitFor();
    cluster.writeFile("broken");
    await assert.rejects(cluster.run("apply", "-f", "compose.yaml", "-f", "edits.yaml"), /status 3/);
    await settled(cluster);
    await button(dialog(page), "Stop").click();
    await dialog(page).getByText("has changed since this dialog opened").waitFor();
    assert.equal((await projectOf(cluster)).state, "running");
    await confirm(page, "Cancel");
    await page.getByRole("alert").getByText("status 3").waitFor();
    await button(page, "Why it failed").click();
    await card(page, "Releases").getByText("no such greeting").waitFor();
    await checkAccess(page, "failed");
  }],

  ["without the plugin, the screen has all but releases and orders", async ({ cluster, page }) => {
    const restartWith = async (flags: string[]) => {
      await cluster.kill();
      cluster.moreFlags = flags;
      await cluster.start();
    };
    await restartWith(["--no-projects"]);
    try {
      await openAs(cluster, page, "admin", cluster.password);
      await card(page, "Releases").getByText("its leader lacks the extension").waitFor();
      await card(page, "Jobs").waitFor();
      assert.equal(await button(page, "Stop").count(), 0);
      await checkAccess(page, "no-plugin");
      await choose(page, "Change group /shop", "Delete the group");
      await dialog(page).getByText("These jobs are kept, with their schedules: shop.report.").waitFor();
      await dialog(page).getByText("These secrets are kept: shop/key.").waitFor();
    } finally {
      await restartWith([]);
    }
  }],

  ["a refused deletion can be forced, after its plan is shown", async ({ cluster, page }) => {
    for (const id of ["/lab/first", "/lab/inner/second"]) await cluster.ask("POST", "/v2/apps", { id, cmd: "true", instances: 0 });
    await settled(cluster);
    await page.goto(`${cluster.url}/ui/projects/lab`);
    await choose(page, "More actions", "Delete the project");
    await page.getByLabel(/^Type/).fill("lab");
    await dialog(page).getByText("this would also change the project /lab/inner").waitFor();
    assert.ok(await button(dialog(page), "Delete").isDisabled());
    await button(dialog(page), "Preview force delete").click();
    await dialog(page).getByRole("list", { name: "Changes" }).getByText("second").waitFor();
    assert.match(await textOf(cluster, "/v2/apps"), /\/lab\/inner\/second/);
    await confirm(page, "Force delete");
    await until("its apps are gone", async () => !(await textOf(cluster, "/v2/apps")).includes("/lab/"));
  }],

  ["the project is deleted with its jobs, after it has said what is kept", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/projects/shop`);
    await page.getByRole("heading", { name: "shop Running" }).waitFor();
    await choose(page, "More actions", "Delete the project");
    await dialog(page).getByText("Deletes the job report").waitFor();
    await page.getByRole("list", { name: "What is kept" }).waitFor();
    assert.ok(await button(dialog(page), "Delete").isDisabled());
    await page.getByLabel(/^Type/).fill("shop");
    await checkAccess(page, "delete");
    await confirm(page, "Delete");
    for (const path of ["/v2/apps", "/muster/jobs", "/muster/tasks"]) await until(`${path} has nothing of it`, async () => !(await textOf(cluster, path)).includes("shop"));
    await page.getByRole("heading", { name: "No projects yet" }).waitFor();
    await page.goBack();
    await card(page, "Backups").getByText("A removed instance has").waitFor();
  }],
];
