/* The tests of what the page shows about an app and its changes: output, definition, versions
 * and history. */
import { strict as assert } from "node:assert";
import type { Page } from "playwright-core";
import type { Definition } from "../../plugins/api/ui/page/data/types";
import { type Cluster, until } from "./cluster";

export async function definitionOf(cluster: Cluster, id: string): Promise<Definition> {
  return ((await cluster.ask("GET", `/v2/apps${id}`)) as { app: Definition }).app;
}

export async function openEditor(cluster: Cluster, page: Page, id: string): Promise<void> {
  await page.goto(`${cluster.url}/ui/apps${id}`);
  await page.getByRole("link", { name: "Edit", exact: true }).click();
}

export async function saveEditor(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Save and deploy" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Deploy" }).click();
  await page.getByLabel("JSON").waitFor({ state: "detached" });
}

export const settled = (cluster: Cluster, id: string) =>
  until(`${id} is deployed`, async () => ((await definitionOf(cluster, id)).deployments as unknown[]).length === 0);

const TOO_BIG = { cmd: "sleep 1000", cpus: 0.1, mem: 99_999_999 };

export const changeTests: [string, (w: { cluster: Cluster; page: Page }) => Promise<void>][] = [
  ["a public port is added in the form, shown, and removed", async ({ cluster, page }) => {
    const exposed = async () => ((await cluster.ask("GET", "/v2/apps/door?embed=app.muster")) as { app: Definition }).app.expose;
    await cluster.ask("POST", "/v2/apps", { id: "/door", cmd: "true", instances: 0, portDefinitions: [{ name: "web" }] });
    await settled(cluster, "/door");
    await openEditor(cluster, page, "/door");
    await page.locator("summary", { hasText: "Addresses" }).click();
    await page.getByRole("button", { name: "Add a public port" }).click();
    await saveEditor(page);
    assert.deepEqual(await exposed(), [{ port: "web", public: 8000 }]);
    await page.getByText("web: public port 8000").waitFor();
    await page.getByText("No gateway serves the public port 8000.").waitFor();
    await page.locator(".addresses").getByText("no gateway serves it").waitFor();
    assert.equal(await page.locator(".addresses a").count(), 0, "an address that leads nowhere is no link");
    await settled(cluster, "/door");
    await page.getByRole("link", { name: "Cluster", exact: true }).click();
    await page.locator(".notice li", { hasText: "No gateway serves" }).getByRole("link", { name: "/door" }).waitFor();
    await openEditor(cluster, page, "/door");
    await page.locator("details", { hasText: "Add a domain" }).getByRole("button", { name: "Remove entry 1" }).click();
    await saveEditor(page);
    assert.equal(await exposed(), undefined);
    await cluster.ask("DELETE", "/v2/apps/door?force=true");
  }],

  ["the output has both streams of all instances, and can be narrowed", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { id: "/talk", cmd: "echo hello; echo request >&2; sleep 1000", instances: 2, cpus: 0.1, mem: 32 });
    await settled(cluster, "/talk");
    await page.goto(`${cluster.url}/ui/apps/talk`);
    const lines = (text: RegExp) => page.getByRole("log").locator("div > div", { hasText: text });
    await lines(/^[\d :-]+ talk\.\w{6} hello$/).nth(1).waitFor();
    await lines(/^[\d :-]+ talk\.\w{6} request$/).nth(1).waitFor();
    await page.getByLabel("Stream").selectOption("stderr");
    await lines(/hello/).first().waitFor({ state: "detached" });
    assert.equal(await lines(/request$/).count(), 2);
    await page.getByLabel("Instance", { exact: true }).selectOption({ index: 1 });
    await lines(/^[\d :-]+ hello$/).waitFor();
    assert.equal(await lines(/hello/).count(), 1);
  }],

  ["a release that is stuck is left in one step, and versions and history say what happened", async ({ cluster, page }) => {
    await cluster.ask("PUT", "/v2/apps/talk", TOO_BIG);
    const version = (n: number) => page.locator(".versions li", { has: page.getByText(`Version ${n}`, { exact: true }) });
    await version(2).getByText("Deploying").waitFor();
    await version(2).getByText("the memory to 99999999 MB").waitFor();
    await version(1).getByText("Succeeded").waitFor();
    await page.getByRole("button", { name: "Roll back to version 1" }).click();
    await page.getByRole("dialog").getByText("This stops the deployment").waitFor();
    await page.getByRole("dialog").getByRole("button", { name: "Roll back" }).click();
    await version(3).getByText("Rollback to version 1.").waitFor();
    await version(2).getByText(/^(Failed|Cancelled)$/).waitFor();
    await page.getByRole("link", { name: /^Deployments/ }).click();
    await page.locator(".history", { hasText: "Finished deployments" }).locator("li", { hasText: "/talk" }).getByText("The deployment was cancelled").waitFor();
    await page.locator(".history", { has: page.getByRole("heading", { name: "History" }) }).getByRole("link", { name: "/talk" }).first().press("Enter");
    await page.getByRole("heading", { name: /^talk/ }).waitFor();
    await page.locator(".history li").first().waitFor();
    await cluster.ask("DELETE", "/v2/apps/talk?force=true");
  }],

  ["both kinds of rollback keep what protects the app", async ({ cluster, page }) => {
    const isBack = async (expose: object) => {
      const { app } = (await cluster.ask("GET", "/v2/apps/guarded?embed=app.muster")) as { app: { cmd: string; expose: object[] } };
      return app.cmd === "true" && JSON.stringify(app.expose) === JSON.stringify([expose]);
    };
    const local = { port: 0, public: 8123, loopback: true };
    await cluster.ask("POST", "/v2/apps", { id: "/guarded", cmd: "true", instances: 0, expose: [{ public: 8123 }] });
    await cluster.ask("PUT", "/v2/apps/guarded?force=true", { cmd: "false", expose: [local] });
    await page.goto(`${cluster.url}/ui/apps/guarded`);
    await page.getByRole("button", { name: "Roll back to version 1" }).click();
    await page.getByRole("dialog").getByText("protect the app: expose[0].loopback.").waitFor();
    await page.getByRole("dialog").getByRole("button", { name: "Roll back" }).click();
    await until("the old command is back, on the loopback", () => isBack(local));
    const guarded = { ...local, allowFrom: ["127.0.0.1"] };
    await cluster.ask("PUT", "/v2/apps/guarded?force=true", { ...TOO_BIG, cmd: "false", instances: 1, expose: [guarded] });
    await page.reload();
    await page.getByRole("button", { name: "Roll back", exact: true }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Roll back" }).click();
    await until("the old command is back, with the guard", () => isBack(guarded));
    await cluster.ask("DELETE", "/v2/apps/guarded?force=true");
  }],

  ["the first deployment has one step, and its rollback says that the app is deleted", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { id: "/big", ...TOO_BIG });
    await page.goto(`${cluster.url}/ui/cluster`);
    await page.locator(".notice").getByRole("link", { name: "/big" }).first().click();
    await page.getByText("Start big").waitFor();
    assert.equal(await page.getByText("Scale big").count(), 0);
    await page.getByRole("button", { name: "Roll back", exact: true }).click();
    await page.getByRole("dialog").getByText("creates /big, so the rollback deletes that app").waitFor();
    await page.keyboard.press("Escape");
  }],

  ["a dialog notices that the deployment in its way has ended", async ({ cluster, page }) => {
    await page.getByRole("button", { name: "Scale" }).click();
    await page.getByLabel("Instances").fill("0");
    await page.keyboard.press("Enter");
    await page.getByRole("button", { name: "Stop it and scale" }).waitFor();
    const [{ id }] = (await definitionOf(cluster, "/big")).deployments as { id: string }[];
    await cluster.ask("DELETE", `/v2/deployments/${id}?force=true`).catch(() => undefined); /* the answer is empty */
    await page.getByText("The other deployment has finished.").waitFor();
    await page.getByRole("dialog").getByRole("button", { name: "Scale", exact: true }).click();
    await page.getByRole("heading", { name: "This app is suspended" }).waitFor();
  }],

  ["the form sets volumes, files, constraints and the upgrade strategy, and the app's screen shows them", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/create?id=whole`);
    await page.getByLabel("Command", { exact: true }).fill("true");
    await page.getByLabel("Instances", { exact: true }).fill("0");
    for (const title of ["Volumes", "Files", "Constraints", "Upgrade strategy"]) await page.locator("summary", { hasText: title }).click();
    for (const name of ["Add a persistent volume", "Add a download", "Add a constraint"]) await page.getByRole("button", { name }).click();
    await page.getByLabel("Size").clear();
    await page.getByLabel("Size").fill("20");
    await page.getByLabel("URL").fill("/etc/hostname");
    await page.getByLabel("Operator").selectOption("MAX_PER");
    await page.getByLabel("Value", { exact: true }).fill("2");
    await page.getByLabel("Minimum healthy fraction").fill("0.25");
    await page.getByRole("button", { name: "Create" }).click();
    for (const text of ["0.1 CPU, 128 MB", "data: persistent, 20 MB", "/etc/hostname", "hostname MAX_PER 2", "at least 25 % healthy, at most 0 % extra"]) {
      await page.locator(".definition").getByText(text).waitFor();
    }
  }],

  ["an edit shows its differences first, and keeps the members that the form lacks", async ({ cluster, page }) => {
    const fetch = [{ uri: "/etc/hostname", destPath: "name" }];
    await cluster.ask("POST", "/v2/apps", { id: "/kept", cmd: "true", instances: 0, fetch, taskKillGracePeriodSeconds: 7 });
    const before = await definitionOf(cluster, "/kept");
    await openEditor(cluster, page, "/kept");
    await page.getByLabel("URL").fill("/etc/hosts");
    await page.keyboard.press("Control+Enter");
    await page.getByRole("dialog").waitFor();
    assert.deepEqual(await page.locator(".changes div").allTextContents(), ["fetch[0].uri/etc/hostname /etc/hosts"]);
    await page.keyboard.press("Escape");
    assert.equal((await definitionOf(cluster, "/kept")).version, before.version);
    await saveEditor(page);
    await page.locator(".definition").getByText("/etc/hosts, destPath name").waitFor();
    await page.locator(".definition").getByText("taskKillGracePeriodSeconds 7").waitFor();
  }],
];
