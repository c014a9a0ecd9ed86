/* A Compose user meets only Compose's words and the names in their file. Failures and releases read the same on all screens. */
import { strict as assert } from "node:assert";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Locator, Page } from "playwright-core";
import type { BackupList, ProjectPage, TaskList } from "../../plugins/api/ui/page/data/types";
import { checkAccess } from "./access";
import { until } from "./cluster";
import type { Shop } from "./shop";

/* admin_ui declares no port. It shares its volume with mail_worker, which the first test stops. */
const BLOG = `
name: blog
x-small: &small
  image: busybox
  stop_grace_period: 0s
services:
  admin_ui:
    <<: *small
    command: [sh, -c, 'echo hello >/uploads/index.html; echo ready; exec httpd -f -p 3000 -h /uploads']
    environment: {MODE: fast}
    volumes: ["user_files:/uploads"]
    x-muster: {release: {watchSeconds: 0}}
  mail_worker:
    <<: *small
    command: [sleep, "1000"]
    restart: always
    volumes: ["user_files:/uploads"]
    x-muster: {release: {watchSeconds: 0}}
  daily_report:
    <<: *small
    command: [echo, done]
    x-muster: {schedule: "0 3 29 2 *"}
volumes:
  user_files:
`;

/* It serves until the test creates its volume's file, and then crashes at each start. The warnings must not hide the fatal line. */
const FLAKY = `
name: flaky
services:
  web_api:
    image: busybox
    stop_grace_period: 0s
    restart: always
    command: [sh, -c, 'httpd -p 80; until test -e /data/crash; do sleep 0.1; done; echo FATAL no database; yes warning | head -n 30 >&2; exit 3']
    expose: [80]
    volumes: ["data:/data"]
    x-muster: {release: {watchSeconds: 0}}
volumes:
  data:
`;

const MARATHON = /\b(apps?|tasks?|groups?|suspend\w*|sandbox|holder|version \d+(?!\.))\b/i;
const GENERATED = /MUSTER_|admin-ui|mail-worker|daily-report|blog_\w|\/blog\/|blog\/volumes|^volumes$|(of|Type|Start) volumes\b|expose\[|(tcp|domain)-\d|\{"/m;

const button = (within: Page | Locator, name: string | RegExp) => within.getByRole("button", { name, exact: true });
const card = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
const dialog = (page: Page) => page.getByRole("dialog");
const settled = (shop: Shop) => until("no deployment runs", async () => JSON.stringify(await shop.ask("GET", "/v2/deployments")) === "[]");
const compose = (shop: Shop, project: string, ...args: string[]) => shop.run("compose", "-f", join(shop.dir, project, "compose.yaml"), ...args);

async function deploy(shop: Shop, project: string, text: string): Promise<void> {
  mkdirSync(join(shop.dir, project));
  writeFileSync(join(shop.dir, project, "compose.yaml"), text);
  await compose(shop, project, "up", "--wait");
}

async function confirm(page: Page, verb: string): Promise<void> {
  await button(dialog(page), verb).click();
  await dialog(page).waitFor({ state: "detached" });
}

/* Like a click on a link: the page keeps what it has loaded. */
async function visit(page: Page, path: string): Promise<void> {
  await page.evaluate(`history.pushState(null, "", ${JSON.stringify(`/ui/${path}`)}); dispatchEvent(new PopStateEvent("popstate"))`);
}

/* Reads screens and dialogs, and collects the lines with a wrong word. */
class Reader {
  readonly faults = new Set<string>();
  readonly dialogs = new Set<string>();
  private readonly requests = new Set<unknown>();

  constructor(private readonly page: Page) {
    page.on("request", (request) => request.resourceType() === "fetch" && this.requests.add(request));
    page.on("requestfinished", (request) => this.requests.delete(request)).on("requestfailed", (request) => this.requests.delete(request));
  }

  /* One response can lead to the next request, so a screen is complete when two frames have passed without one. */
  private async loaded(): Promise<void> {
    await until("the screen has loaded", async () => {
      const wasIdle = this.requests.size === 0;
      await this.page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
      return wasIdle && this.requests.size === 0;
    });
  }

  /* The text, the choices and the hints of the open dialog, or else of the whole page. */
  async read(place: string): Promise<void> {
    await this.loaded();
    const text = await this.page.evaluate<string>(`(() => {
      const root = document.querySelector("dialog") ?? document.body;
      const hints = [...root.querySelectorAll("[placeholder], [title], [aria-label]")].flatMap((one) => ["placeholder", "title", "aria-label"].map((name) => one.getAttribute(name) ?? ""));
      return [document.title, root.innerText, ...hints].join("\\n");
    })()`);
    for (const line of text.split("\n")) if (MARATHON.test(line) || GENERATED.test(line)) this.faults.add(`${place}: ${line}`);
    if (process.env.UI_SHOTS) await this.page.screenshot({ path: join(process.env.UI_SHOTS, `words-${place.replace(/\W+/g, "-")}.png`) });
  }

  private async readDialog(place: string): Promise<void> {
    if ((await dialog(this.page).count()) === 0) return;
    const title = (await dialog(this.page).getAttribute("aria-label")) ?? "";
    if (!this.dialogs.has(title)) await this.read(`${place} ${title}`);
    this.dialogs.add(title);
    await dialog(this.page).press("Escape");
    await dialog(this.page).waitFor({ state: "detached" });
  }

  /* Unfold everything, and press each button and each item of a menu. Those with JSON in their name show the generated definition on purpose. */
  async explore(path: string): Promise<void> {
    const { page } = this;
    await visit(page, path);
    await this.loaded();
    await page.locator("main button.fold[aria-expanded=false]").evaluateAll((all) => all.forEach((one) => (one as HTMLElement).click()));
    await this.read(path);
    const menus = page.locator("main button[aria-haspopup]:visible:not([aria-label=Download])");
    for (const menu of await menus.all()) {
      await menu.click();
      await this.read(`${path} menu`);
      const items = (await page.getByRole("menuitem").allInnerTexts()).filter((item) => !/JSON|Logs|Terminal/.test(item));
      await page.keyboard.press("Escape");
      for (const item of items) {
        await menu.click();
        await page.getByRole("menuitem", { name: item, exact: true }).click();
        await this.readDialog(path);
      }
    }
    const buttons = page.locator("main button:visible:enabled:not([aria-haspopup], .fold, .chip, .sort, .follow, [role=tab], .history *)").filter({ hasNotText: /JSON|^Show |^Copy|^Test$/ });
    for (const one of await buttons.all()) {
      await one.click();
      await this.readDialog(path);
    }
  }
}

export const wordTests: [string, (w: { cluster: Shop; page: Page }) => Promise<void>][] = [
  ["a service is stopped and started on its screen, and a terminal offers its new instance", async ({ cluster, page }) => {
    await deploy(cluster, "blog", BLOG);
    await cluster.open(page, "projects/blog?tab=terminal&of=/blog/mail-worker");
    await page.getByText(/^Terminal in mail_worker\.\w+$/).waitFor();
    await compose(cluster, "blog", "restart", "mail_worker");
    await button(page, /^Connect to mail_worker\.\w+$/).click();
    await page.locator(".terminal textarea").pressSequentially("echo $((6 * 7)) >/uploads/typed\n");
    await until("the new instance has got the command", async () => (await compose(cluster, "blog", "exec", "-T", "admin_ui", "cat", "/uploads/typed")) === "42\n");
    await visit(page, "apps/blog/mail-worker");
    for (const [verb, status] of [["Stop", "Stopped"], ["Start", "Running"], ["Stop", "Stopped"]]) {
      await button(page, verb).click();
      await confirm(page, verb);
      await page.getByRole("heading", { name: `mail_worker ${status}` }).waitFor();
      await settled(cluster);
    }
    assert.deepEqual(((await cluster.ask("GET", "/muster/tasks?app=/blog/mail-worker")) as TaskList).tasks, []);
    await checkAccess(page, "stopped-service");
  }],

  ["a service without a declared port gets a domain, which a deploy keeps", async ({ cluster, page }) => {
    await visit(page, "projects/blog");
    const add = async () => {
      await button(page, "Add domain").click();
      await page.getByLabel("Domain", { exact: true }).fill("blog.example.org");
      await page.getByLabel("Service", { exact: true }).selectOption("admin_ui");
    };
    await add();
    await page.getByLabel("Port that the service listens on").fill("3000");
    await confirm(page, "Add");
    await until("the domain is served", async () => (await cluster.visit(80, "blog.example.org")) === "hello");
    await settled(cluster);
    const release = async () => ((await cluster.ask("GET", "/muster/projects/blog")) as ProjectPage).release?.number;
    const before = await release();
    await compose(cluster, "blog", "up", "--wait", "admin_ui");
    assert.equal(await release(), before, "the deploy has changed nothing");
    assert.equal(await cluster.visit(80, "blog.example.org"), "hello");
    await add();
    await button(dialog(page), "Add").click();
    assert.match(await dialog(page).getByRole("alert").innerText(), /^Add failed\. The domain is already in use/);
    await confirm(page, "Cancel");
  }],

  ["a save without a network says that it failed, and a selection does not close its dialog", async ({ page }) => {
    await visit(page, "projects/blog?tab=settings");
    await button(page, "Change MODE of admin_ui").click();
    const value = dialog(page).getByLabel("Value");
    await value.fill("slow");
    await value.hover();
    await page.mouse.down();
    await page.mouse.move(2, 2);
    await page.mouse.up();
    await page.context().setOffline(true);
    try {
      await button(dialog(page), "Deploy").click();
      assert.equal(await dialog(page).getByRole("alert").innerText(), "Deploy failed. The master is not responding. Try again.");
    } finally {
      await page.context().setOffline(false);
    }
    assert.equal(await value.inputValue(), "slow");
    await page.mouse.click(2, 2);
    await dialog(page).waitFor({ state: "detached" });
  }],

  ["no screen or dialog of a Compose project has Marathon's words or generated names", async ({ cluster, page }) => {
    mkdirSync(join(cluster.dir, "nearby"));
    await cluster.ask("PUT", "/muster/backups/targets/nearby", { url: join(cluster.dir, "nearby"), password: "a password for the test" });
    await cluster.ask("PUT", "/v2/apps/blog/volumes", { backup: { to: "nearby" } });
    await settled(cluster);
    await compose(cluster, "blog", "backup");
    const { instances } = (await cluster.ask("GET", "/muster/backups?app=/blog")) as BackupList;
    await cluster.ask("POST", "/muster/jobs/blog.daily-report/runs", {});
    await until("the job has run", async () => ((await cluster.ask("GET", "/muster/jobs/blog.daily-report")) as { successCount: number }).successCount === 1);

    /* The restore of a shared volume asks for its name, and the undo names the service that is in the way. */
    await cluster.open(page, "projects/blog");
    await button(page, `Restore ${instances[0].backups[0].id.slice(0, 8)}`).click();
    await page.getByLabel(/^Type/).fill("user_files");
    await confirm(page, "Restore");
    await card(page, "Backups").getByText("The restore completed").waitFor();
    await button(page.getByRole("table", { name: "Volumes" }), "Restore").click();
    await button(dialog(page), "Restore").click();
    assert.match(await dialog(page).getByRole("alert").innerText(), /^Restore failed\. admin_ui uses a volume of the project blog.* Stop the service first\.$/);
    await confirm(page, "Cancel");

    const reader = new Reader(page);
    const { tasks: [{ id, node }] } = (await cluster.ask("GET", "/muster/tasks?app=/blog/admin-ui")) as TaskList;
    const ofProject = ["", "logs", "variables", "settings", "history"].map((tab) => `projects/blog?tab=${tab}`);
    for (const path of [...ofProject, "apps/blog/admin-ui", "apps/blog/mail-worker", `tasks/${id}`, "jobs/blog.daily-report"]) await reader.explore(path);
    for (const title of ["Add a service", "Roll back admin_ui to release 1?", "Start mail_worker?", "Delete admin_ui?", "Start daily_report?", "Destroy user_files of blog?"]) assert.ok(reader.dialogs.has(title), `${title} in ${[...reader.dialogs].join()}`);
    for (const path of ["projects", "apps", "apps?q=admin_ui", "jobs", "deployments", "secrets", "volumes", "alerts", "people", "cluster", `nodes/${node}`, "apps/blog/volumes"]) {
      await visit(page, path);
      await reader.read(path);
    }
    await page.getByRole("heading", { name: /^blog / }).waitFor();
    await page.getByRole("searchbox").fill("blog");
    await until("the search finds the services", async () => (await page.locator("table.apps a.name").allInnerTexts()).join() === "admin_ui,mail_worker");
    assert.deepEqual([...reader.faults], []);
  }],

  ["a release whose service crashes later has failed on all screens, with both streams", async ({ cluster, page }) => {
    await deploy(cluster, "flaky", FLAKY);
    await compose(cluster, "flaky", "exec", "-T", "web_api", "touch", "/data/crash");
    await until("the release has failed", async () => ((await cluster.ask("GET", "/muster/projects/flaky")) as ProjectPage).release?.outcome === "failed");
    const hasBothStreams = (place: Locator) => Promise.all(["FATAL no database", "warning"].map((text) => place.getByLabel("Last log lines").getByText(text).first().waitFor()));
    await visit(page, "projects/flaky");
    await hasBothStreams(page.getByRole("alert").filter({ hasText: "Release 1 has failed" }).filter({ hasText: "status 3" }));
    await checkAccess(page, "late-crash");
    await visit(page, "projects/flaky?tab=history");
    await page.getByText("Release 1 of the project flaky has failed").first().waitFor();
    assert.doesNotMatch(await page.locator("main").innerText(), /succeeded/i);
    await visit(page, "deployments");
    await page.getByRole("listitem").filter({ hasText: /Release 1 of flaky\s*Failed/ }).waitFor();
    await visit(page, "apps/flaky/web-api");
    await hasBothStreams(page.locator(".failures"));
    assert.doesNotMatch(await page.locator("main").innerText(), /succeeded/i);
    await compose(cluster, "flaky", "stop");
  }],
];
