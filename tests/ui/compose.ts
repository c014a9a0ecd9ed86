/* The screens of a Compose project speak of services, keys and releases: its domain, its variables, and a preview of it. */
import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import type { SecretList } from "../../plugins/api/ui/page/data/types";
import { checkAccess } from "./access";
import { until } from "./cluster";
import type { Shop } from "./shop";

const INTERNAL = /MUSTER_|_deployed|_variables|stored:|\/notes\/|[Vv]ersion \d|[0-9a-f]{64}|force/;
const SUBJECT = "Greet <b>visitors</b>";
const FILE = `
name: notes
services:
  web:
    image: busybox
    stop_grace_period: 0s
    command: [sh, -c, 'echo \${WORD} >/tmp/index.html; exec httpd -f -p 80 -h /tmp']
    env_file: web.env
    x-muster:
      release: {watchSeconds: 0}
      expose: [{port: 80, host: "\${DOMAIN:-notes.example.org}", protocol: http}]
`;

const folderOf = (shop: Shop) => join(shop.dir, "notes");
const compose = (shop: Shop, ...args: string[]) => shop.run("compose", "-f", join(folderOf(shop), "compose.yaml"), ...args);
const dialog = (page: Page) => page.getByRole("dialog");
const hasNoInternals = async (page: Page) => assert.doesNotMatch(await page.locator("main").innerText(), INTERNAL);

async function confirm(page: Page, verb: string): Promise<void> {
  await dialog(page).getByRole("button", { name: verb }).click();
  await dialog(page).waitFor({ state: "detached" });
}

export const composeTests: [string, (w: { cluster: Shop; page: Page }) => Promise<void>][] = [
  ["the web UI opens on the projects with their domains, and the search finds a pasted address", async ({ cluster, page }) => {
    const folder = folderOf(cluster);
    mkdirSync(folder);
    for (const [name, text] of Object.entries({ "compose.yaml": FILE, "web.env": "KEY=sesame\nMODE=fast\n", "word.txt": "poppy" })) writeFileSync(join(folder, name), text);
    await compose(cluster, "variables", "set", "WORD", join(folder, "word.txt"));
    await compose(cluster, "variables", "import", join(folder, "web.env"));
    writeFileSync(join(folder, "web.env"), "");
    for (const args of [["init", "-q"], ["add", "."], ["-c", "user.name=Ann", "-c", "user.email=ann@example.org", "commit", "-qm", SUBJECT]]) execFileSync("git", args, { cwd: folder });
    await compose(cluster, "up", "--wait");
    await page.goto(cluster.url);
    await page.getByRole("article", { name: "notes" }).getByRole("link", { name: "notes.example.org" }).waitFor();
    await checkAccess(page, "home");
    await page.getByRole("searchbox").fill("https://Notes.example.org/today?page=2");
    await page.getByText("Domains:").getByRole("link", { name: "notes.example.org" }).waitFor();
    assert.deepEqual(await page.locator("table.apps a.name").allInnerTexts(), ["web"]);
    await page.getByRole("searchbox").press("Enter");
    await page.getByRole("heading", { name: "web" }).waitFor();
  }],

  ["a variable has one row with its users, and the next deploy follows its change and its removal", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/projects/notes?tab=variables`);
    const rows = page.getByRole("region", { name: "Stored variables" }).getByRole("listitem");
    await rows.filter({ hasText: /^KEYUsed by web.*imported from web.env/ }).waitFor();
    assert.equal(await rows.count(), 3);
    await checkAccess(page, "variables");
    await page.getByRole("button", { name: "Set WORD" }).click();
    await dialog(page).getByLabel("Value").fill("tulip");
    await dialog(page).getByLabel("Deploy now").uncheck();
    await confirm(page, "Store");
    await page.getByRole("button", { name: "Remove KEY" }).click();
    await dialog(page).getByText("The next deploy needs a value").waitFor();
    await page.getByLabel(/^Type/).fill("KEY");
    await confirm(page, "Remove");
    await hasNoInternals(page);
    assert.doesNotMatch(await page.content(), /poppy|tulip|sesame/);
    const { secrets } = (await cluster.ask("GET", "/muster/secrets")) as SecretList;
    assert.deepEqual(secrets.flatMap(({ env_file: file }) => file?.stored ?? []), ["MODE"]);
    assert.equal(await cluster.visit(80, "notes.example.org"), "poppy", "nothing is deployed yet");
    await compose(cluster, "up", "--wait", "--new-origin");
    await until("the new value is served", async () => (await cluster.visit(80, "notes.example.org")) === "tulip");
  }],

  ["a project and its service show releases and no internal names", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/apps/notes/web`);
    const releases = page.getByRole("region", { name: "Releases" });
    await releases.getByRole("listitem").filter({ hasText: "Release 2" }).filter({ hasText: SUBJECT }).getByText(/^web: .*\$\{WORD\}/).waitFor();
    await releases.getByRole("button", { name: "Changes" }).click();
    await page.getByRole("row", { name: /^web\.\w+ / }).getByRole("cell", { name: "2", exact: true }).waitFor();
    await page.locator(".history li").first().waitFor();
    assert.match(await page.locator(".definition").innerText(), /\$\{WORD\}/);
    await hasNoInternals(page);
    await checkAccess(page, "service");
    await page.getByRole("navigation", { name: "Breadcrumb" }).getByRole("link", { name: "notes" }).click();
    await page.setViewportSize({ width: 390, height: 844 });
    await until("the releases are on a phone's first screen", async () => ((await releases.boundingBox())?.y ?? Infinity) < 600);
    await page.setViewportSize({ width: 1280, height: 800 });
    await page.getByRole("navigation", { name: "Project" }).getByRole("link", { name: "Settings" }).click();
    await page.getByText("is the stored variable MODE").waitFor();
    await hasNoInternals(page);
  }],

  ["a guard's refusal does not speak of force", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/apps/wiki/db`);
    await page.getByRole("button", { name: "Scale" }).click();
    await page.getByLabel("Instances").fill("2");
    await dialog(page).getByRole("button", { name: "Scale" }).click();
    assert.doesNotMatch(await dialog(page).getByRole("alert").filter({ hasText: "--allow-" }).innerText(), /force|is not valid/);
  }],

  ["a preview says that it is one, and when it expires", async ({ cluster, page }) => {
    const variables = join(cluster.dir, "preview.env");
    writeFileSync(variables, "WORD=draft\nDOMAIN=pr-12.example.org\n");
    await compose(cluster, "-p", "pr/12", "--env-file", variables, "up", "-d", "--expires", "5h");
    await page.goto(cluster.url);
    const card = page.getByRole("article", { name: "pr/12" });
    await card.getByText(/^Preview expires in [45] h$/).waitFor();
    await card.getByRole("link", { name: /^pr\/12/ }).click();
    await page.getByRole("status").filter({ hasText: /This preview expires in [45] h.*removed with its data.*cron schedules and backups are disabled/ }).waitFor();
    await checkAccess(page, "preview");
  }],

  ["a project in maintenance mode says so", async ({ cluster, page }) => {
    await cluster.ask("PUT", "/muster/maintenance/pr/12", { allowFrom: ["192.0.2.7"] });
    await page.goto(cluster.url);
    const card = page.getByRole("article", { name: "pr/12" });
    await card.getByText("Maintenance mode").waitFor();
    await card.getByRole("link", { name: /^pr\/12/ }).click();
    await page.getByRole("status").filter({ hasText: /Maintenance mode was turned on.*except to 192.0.2.7.*-p pr\/12 maintenance off/ }).waitFor();
  }],
];
