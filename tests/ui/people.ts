/* Users, tokens and roles. The tests go on where signin.ts ends: admin is signed in, and /clock runs. */
import { strict as assert } from "node:assert";
import type { Page } from "playwright-core";
import { until } from "./cluster";
import type { ClosedCluster } from "./signin";

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });

async function saveAndRead(page: Page): Promise<string> {
  await button(page, "Save").click();
  const text = await page.locator("pre.once").innerText();
  if (text.startsWith("mu_")) assert.match(await page.locator("pre.line").innerText(), /^curl .* "http.*\/muster\/client\?machine=/);
  await button(page, "Close").click();
  return text;
}

export const peopleTests: [string, (w: { cluster: ClosedCluster; page: Page }) => Promise<void>][] = [
  ["an invited person chooses a password, through a link that works once", async ({ page }) => {
    await button(page, "Signed in as admin").click();
    await page.getByRole("menuitem", { name: "Users and tokens" }).click();
    await button(page, "Add user").click();
    await page.getByLabel("Name", { exact: true }).fill("ann");
    await page.getByLabel("Groups").fill("/clock, /shop");
    const link = await saveAndRead(page);
    await page.getByRole("row", { name: /ann.*deployer.*invited/ }).waitFor();
    await page.context().clearCookies();
    await page.goto(link);
    await page.getByLabel("New password").fill("a long password");
    await page.getByLabel("Confirm password").fill("a wrong password");
    await page.keyboard.press("Enter");
    await page.getByText("The passwords do not match.").waitFor();
    await page.getByLabel("Confirm password").fill("a long password");
    await page.keyboard.press("Enter");
    await button(page, "Signed in as ann deployer").waitFor();
    await page.goto(link);
    await page.getByRole("alert").getByText("This link is").waitFor();
  }],

  ["a user approves a code, and makes and revokes a token", async ({ cluster, page }) => {
    const poll = () => cluster.ask("POST", "/muster/people/login", { secret: "s".repeat(40) }) as Promise<{ code: string; name?: string }>;
    await page.goto(`${cluster.url}/#/login`);
    await page.getByLabel("The code").fill((await poll()).code);
    await button(page, "Approve").click();
    await page.getByText("The code is approved").waitFor();
    assert.equal((await poll()).name, "ann");
    await button(page, "Signed in as ann deployer").click();
    await page.getByRole("menuitem", { name: "Tokens", exact: true }).click();
    await button(page, "Create token").click();
    await page.getByLabel("Name", { exact: true }).fill("ci");
    assert.equal(await page.locator("option[value=operator]").count(), 0);
    const headers = { Authorization: `Bearer ${await saveAndRead(page)}` };
    assert.equal((await fetch(`${cluster.url}/v2/apps/clock`, { headers })).status, 200);
    await button(page, "Revoke ci").click();
    await button(page, "Revoke").click();
    await page.getByRole("row", { name: /ci.*revoked/ }).waitFor();
  }],

  ["each role is offered only what it may do", async ({ cluster, page }) => {
    const offers = [button(page, "More actions"), page.getByRole("link", { name: "Secrets" }), page.getByRole("tab", { name: "Files" }), page.getByRole("tab", { name: "Terminal" })];
    for (const [role, counts] of [["viewer", "0000"], ["deployer", "1110"], ["operator", "1111"]]) {
      await cluster.ask("PATCH", "/muster/users/ann", { role });
      await page.goto(`${cluster.url}/ui/apps/clock`);
      await button(page, `Signed in as ann ${role}`).waitFor();
      await page.getByRole("log").getByText("good morning").waitFor();
      await until(`the offers to a ${role}`, async () => (await Promise.all(offers.map((one) => one.count()))).join("") === counts);
    }
    await page.goto(`${cluster.url}/ui/create`);
    await page.getByText("Your role can only run apps that have an image.").waitFor();
    await page.getByLabel("Image", { exact: true }).fill("web");
    assert.equal(await page.getByLabel("Network", { exact: true }).inputValue(), "muster");
  }],
];
