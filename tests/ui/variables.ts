/* A stored variable is deployed and rolled back without a checkout. */
import assert from "node:assert/strict";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { checkAccess } from "./access";
import { until } from "./cluster";
import type { Shop } from "./shop";

const FILE = `
name: greeter
services:
  web:
    image: busybox
    stop_grace_period: 0s
    command: [sh, -c, 'test \${WORD} != poison || exit 1; echo \${WORD} $$(cat /run/secrets/key) >/tmp/index.html; exec httpd -f -p 80 -h /tmp']
    secrets: [key]
    x-muster:
      release: {watchSeconds: 0}
      expose: [{port: 80, host: greeter.example.org, protocol: http}]
secrets:
  key: {environment: KEY}
`;

export const variableTests: [string, (w: { cluster: Shop; page: Page }) => Promise<void>][] = [
  ["a stored variable is marked until it is deployed, and its release is rolled back", async ({ cluster, page }) => {
    const folder = join(cluster.dir, "greeter");
    mkdirSync(folder);
    for (const [name, text] of Object.entries({ "compose.yaml": FILE, "stored.env": "WORD=poppy\nKEY=sesame\nSPARE=aster\n" })) writeFileSync(join(folder, name), text);
    for (const args of [["variables", "import", join(folder, "stored.env")], ["up", "--wait"]]) await cluster.run("compose", "-f", join(folder, "compose.yaml"), ...args);
    rmSync(folder, { recursive: true });

    const dialog = page.getByRole("dialog");
    const variables = page.getByRole("region", { name: "Stored variables" });
    const mark = (name: string) => variables.getByRole("listitem").filter({ hasText: name }).getByText(/^(Not deployed|Deploying)$/);
    const serves = (text: string) => until(`the site serves ${text}`, async () => (await cluster.visit(80, "greeter.example.org")) === text);
    const confirm = async (verb: string) => {
      await dialog.getByRole("button", { name: verb, exact: true }).click();
      await dialog.waitFor({ state: "detached" });
    };
    const enter = async (name: string, value: string) => {
      await page.getByRole("button", { name: `Set ${name}` }).click();
      await dialog.getByLabel("Value").fill(value);
    };
    await cluster.open(page, "projects/greeter?tab=variables");
    await enter("SPARE", "daisy");
    await confirm("Store");

    await enter("KEY", "simsim");
    await dialog.getByLabel("Deploy now").uncheck();
    await confirm("Store");
    await mark("KEY").getByText("Not deployed").waitFor();
    assert.equal(await variables.getByText("Not deployed").count(), 1);
    await checkAccess(page, "pending-variable");
    await serves("poppy sesame");

    await enter("WORD", "tulip");
    await confirm("Store and deploy");
    await serves("tulip sesame");
    await mark("WORD").waitFor({ state: "detached" });

    await page.getByRole("button", { name: "Deploy KEY" }).click();
    await dialog.getByRole("list", { name: "Changes" }).getByText(/^web: /).waitFor();
    await confirm("Deploy");
    await serves("tulip simsim");
    await mark("KEY").waitFor({ state: "detached" });
    assert.doesNotMatch(await page.content(), /poppy|tulip|sesame|simsim|daisy|_deployed/);

    await page.goto(`${cluster.url}/ui/projects/greeter`);
    await page.getByRole("region", { name: "Releases" }).getByRole("listitem").filter({ hasText: "Release 2" }).filter({ hasText: "by admin" }).getByText(/WORD/).waitFor();
    await page.getByRole("button", { name: "Roll back to release 1" }).click();
    await confirm("Roll back");
    await serves("poppy sesame");
    await page.getByRole("navigation", { name: "Project" }).getByRole("link", { name: "Variables" }).click();
    await variables.getByRole("button", { name: "Deploy all" }).waitFor();
    assert.equal(await variables.getByText("Not deployed").count(), 2);

    await enter("WORD", "poison");
    await confirm("Store and deploy");
    await page.getByText("has failed, and was rolled back.").waitFor();
    await serves("poppy sesame");
  }],
];
