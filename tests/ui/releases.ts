/* The tests of secrets, releases, files and everyHost. Each test goes on where the one before
 * has ended. */
import { strict as assert } from "node:assert";
import type { Page } from "playwright-core";
import type { AppPage } from "../../plugins/api/ui/page/data/types";
import { openEditor, saveEditor, settled } from "./changes";
import type { Cluster } from "./cluster";

const press = (page: Page, name: string) => page.getByRole("dialog").getByRole("button", { name, exact: true }).click();

/* It fails unless its secret is "good" or "fine", without a line end. */
const PICKY = {
  id: "/picky", cpus: 0.1, mem: 32, files: [{ path: "word", secret: "shop/word" }, { path: "conf", text: "a\nb\nc\n" }],
  cmd: 'case "$(cat word)." in good. | fine.) exec sleep 1000 ;; esac; echo "<b>wrong word</b>"; exit 3',
};

async function release(cluster: Cluster, page: Page, word: string): Promise<void> {
  await page.goto(`${cluster.url}/ui/secrets`);
  await page.getByRole("button", { name: "Set shop/word" }).click();
  await page.getByLabel("Or a file").setInputFiles({ name: "word.txt", mimeType: "text/plain", buffer: Buffer.from(`\ufeff${word}\r\n`) });
  await press(page, "Continue");
  await page.locator(".affected").getByText("/picky").waitFor();
  await press(page, "Store");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await page.getByRole("link", { name: "/picky" }).first().click();
}

export const releaseTests: [string, (w: { cluster: Cluster; page: Page }) => Promise<void>][] = [
  ["a secret is typed, is not shown again, and cannot be deleted while an app uses it", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/secrets`);
    await page.getByRole("button", { name: "Add secret" }).click();
    await page.getByLabel("Name").fill("shop/word");
    await page.getByLabel("Value").fill("good\n");
    assert.doesNotMatch(await page.locator("dialog").innerHTML(), /good/);
    await page.keyboard.press("Control+Enter");
    await press(page, "Store");
    await page.getByRole("cell", { name: "No app or job uses it" }).waitFor();
    await cluster.ask("POST", "/v2/apps", PICKY);
    await settled(cluster, "/picky");
    await page.getByRole("link", { name: "/picky" }).waitFor();
    await page.getByRole("button", { name: "Delete shop/word" }).click();
    await page.getByText("It cannot be deleted, because it is used by /picky.").waitFor();
    await page.keyboard.press("Escape");
  }],

  ["the form turns releases on, and a canary is promoted by hand", async ({ cluster, page }) => {
    await openEditor(cluster, page, "/picky");
    await page.locator("summary", { hasText: "Releases" }).click();
    await page.getByLabel("Detect failed releases automatically").check();
    await page.getByLabel("Canaries", { exact: true }).fill("1");
    await page.getByLabel("Watch period").fill("0");
    await page.getByLabel("Promote the canaries").selectOption("manual");
    await page.getByLabel("If errors or latency increase").selectOption("warn");
    await saveEditor(page);
    await page.locator(".definition").getByText("increased errors or latency cause a warning").waitFor();
    await page.locator(".definition").getByText("word: the secret shop/word").waitFor();
    await settled(cluster, "/picky");
    await release(cluster, page, "fine");
    await page.getByText("The canaries are waiting to be promoted.").waitFor();
    assert.equal(await page.locator(".label.canary").count(), 1);
    await page.getByRole("button", { name: "Promote" }).click();
    await press(page, "Promote");
    await page.locator(".versions li", { hasText: "changes the value of the secret shop/word" }).getByText("Succeeded").waitFor();
  }],

  ["a failed release shows its reason and output, and its rollback is called automatic", async ({ cluster, page }) => {
    await release(cluster, page, "bad");
    await page.locator(".notice", { hasText: "has failed, and was rolled back automatically" }).getByText("<b>wrong word</b>").waitFor();
    await page.getByText("Automatic rollback to version 3.").waitFor();
    await page.getByRole("link", { name: /^Deployments/ }).click();
    await page.getByText("The automatic rollback succeeded").waitFor();
    await page.getByRole("button", { name: "Why it failed" }).click();
    await page.getByLabel("Last log lines").getByText("<b>wrong word</b>").waitFor();
    await page.getByRole("link", { name: "Secrets" }).click();
    await page.getByRole("cell", { name: "Using an older value: /picky" }).waitFor();
  }],

  ["going back brings the old secret, and stops at a change that the user has not seen", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/apps/picky`);
    await page.getByRole("button", { name: "Roll back to version 1" }).click();
    await page.getByText("its value in version 1").waitFor();
    await cluster.ask("PUT", "/v2/apps/picky", { cmd: "sleep 1001" });
    await press(page, "Roll back");
    await page.getByText("The app has changed since this dialog opened").waitFor();
    await page.locator(".changes").getByText("sleep 1001").waitFor();
    assert.equal(((await cluster.ask("GET", "/muster/apps/picky")) as AppPage).cmd, "sleep 1001");
    await press(page, "Roll back");
    /* Only a version with the same values of secrets counts as a return. */
    await page.getByText("Rollback to version 1.").waitFor();
  }],

  ["a paused release is rolled back by hand, and that is not called automatic", async ({ cluster, page }) => {
    await settled(cluster, "/picky");
    await cluster.ask("PUT", "/v2/apps/picky", { cmd: "exit 1", release: { onFailure: "pause" } });
    await page.getByRole("button", { name: "Continue anyway" }).waitFor();
    await page.getByRole("button", { name: "Roll back", exact: true }).click();
    await press(page, "Roll back");
    await page.getByText("has failed, and was rolled back.").waitFor();
  }],

  ["an app on every host is suspended and resumed, not scaled", async ({ cluster, page }) => {
    await cluster.ask("PUT", "/v2/apps/picky?force=true", { everyHost: true });
    await settled(cluster, "/picky");
    await page.locator(".definition").getByText("one on every matching host").waitFor();
    assert.equal(await page.getByRole("button", { name: "Scale" }).count(), 0);
    for (const verb of ["Suspend", "Resume"]) {
      await page.getByRole("button", { name: verb }).click();
      await press(page, verb);
      await page.getByRole("heading", { name: verb === "Suspend" ? "picky Suspended" : "picky Running" }).waitFor();
      await settled(cluster, "/picky");
    }
    await cluster.ask("DELETE", "/v2/apps/picky?force=true");
  }],

  ["the field of a plugin is shown with what the plugin says", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { id: "/elastic", cmd: "exec sleep 1000", cpus: 0.1, mem: 32, autoscale: { max: 3, cpuPercent: 60 } });
    await settled(cluster, "/elastic");
    await page.goto(`${cluster.url}/ui/apps/elastic`);
    await page.locator(".owned").getByText("Keeps 1 to 3 instances.").waitFor();
    await page.getByRole("button", { name: "Scale" }).click();
    await page.getByRole("dialog").getByText("may override your value").waitFor();
    await page.getByRole("dialog").getByLabel("Instances").fill("9");
    await press(page, "Scale");
    await page.getByRole("dialog").getByText("between 1 and 3 instances").waitFor();
    await press(page, "Cancel");
    await page.locator(".definition").getByText(/autoscale.*cpuPercent/).waitFor();
    await cluster.ask("DELETE", "/v2/apps/elastic?force=true");
  }],
];
