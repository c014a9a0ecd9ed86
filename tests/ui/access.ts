/* Checks a screen with axe-core. With UI_SHOTS=DIR, each check also leaves its screenshots there. */
import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";

const SIZES = { desktop: { width: 1280, height: 800 }, phone: { width: 390, height: 844 } };
const FORMS = [["phone", "dark"], ["phone", "light"], ["desktop", "dark"], ["desktop", "light"]] as const;
/* The rule that a button's name has its visible text is off by default. */
const OPTIONS = { resultTypes: ["violations"], rules: { "label-content-name-mismatch": { enabled: true } } };

interface Violation {
  id: string;
  impact: string;
  nodes: { html: string; failureSummary: string }[];
}

async function faultsOf(page: Page): Promise<string[]> {
  if (await page.evaluate("window.axe === undefined")) await page.evaluate(readFileSync(require.resolve("axe-core/axe.min.js"), "utf8"));
  const violations = await page.evaluate<Violation[]>(`axe.run(document, ${JSON.stringify(OPTIONS)}).then((result) => result.violations)`);
  const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
  const isTooWide = await page.evaluate("document.documentElement.scrollWidth > innerWidth");
  return [...serious.map(({ id, nodes: [first] }) => `${id}: ${first.html} ${first.failureSummary}`), ...(isTooWide ? ["the page scrolls sideways"] : [])];
}

let turn = 0;

/* The long form checks both sizes in both colour schemes. The short form takes these in turn. */
export async function checkAccess(page: Page, name: string): Promise<void> {
  const faults: string[] = [];
  await page.mouse.move(0, 0);
  if (process.env.UI_SHOTS) await page.locator(".toasts p").first().waitFor({ state: "detached" });
  for (const [size, colorScheme] of process.env.TEST_SHORT ? [FORMS[turn++ % FORMS.length]] : FORMS) {
    await page.setViewportSize(SIZES[size]);
    await page.emulateMedia({ colorScheme });
    /* axe-core pauses between its rules. If the screen changes meanwhile, it judges parts that are gone. */
    if ((await faultsOf(page)).length > 0) faults.push(...(await faultsOf(page)).map((fault) => `${size}, ${colorScheme}: ${fault}`));
    if (process.env.UI_SHOTS) await page.screenshot({ path: join(process.env.UI_SHOTS, `${name}-${size}-${colorScheme}.png`), fullPage: (await page.getByRole("dialog").count()) === 0 });
  }
  await page.setViewportSize(SIZES.desktop);
  await page.emulateMedia({ colorScheme: "light" });
  assert.ok(faults.length === 0, `${name} is not accessible:\n${faults.join("\n")}`);
}
