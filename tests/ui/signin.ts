/* Tests of the page on a "closed" cluster, which `muster init` has secured with TLS,
 * passwords and access rules. */
import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { Cluster, MUSTER, until } from "./cluster";

interface Credentials {
  credentials: { principal: string; secret: string }[];
}
type Rules = Record<string, unknown[] | undefined>;

const READER = "reader";
const SECRET = "only for reading";

/* Runs `muster local` with the configuration that `muster init` writes for a master. The
 * cluster has the user "admin", and a second user who may only read. */
export class ClosedCluster extends Cluster {
  protected override readonly scheme = "https";
  private readonly config = join(this.dir, "config");

  constructor() {
    super();
    execFileSync(MUSTER, ["init", `--dir=${this.config}`]);
    this.edit<Credentials>("credentials", (all) => all.credentials.push({ principal: READER, secret: SECRET }));
    const rule = (object: string) => ({ principals: { values: [READER] }, [object]: { type: "NONE" } });
    this.edit<Rules>("acls", (rules) => {
      for (const [action, object] of [["change_apps", "apps"], ["change_cluster", "cluster"], ["set_secrets", "secrets"], ["launch_nested_container_sessions_under_parent_with_user", "users"]]) {
        rules[action] = [rule(object), ...(rules[action] ?? [])];
      }
    });
    /* Skip the check of the certificate, because Node.js does not know the authority that
     * has signed it. */
    process.env.NODE_TLS_REJECT_UNAUTHORIZED = "0";
  }

  private read<T>(name: string): T {
    return JSON.parse(readFileSync(join(this.config, `secure/${name}.json`), "utf8")) as T;
  }

  /* Call this only while Muster is not running. Muster could read a half-written file. */
  private edit<T>(name: string, change: (content: T) => void): void {
    const content = this.read<T>(name);
    change(content);
    writeFileSync(join(this.config, `secure/${name}.json`), JSON.stringify(content));
  }

  get password(): string {
    return this.read<Credentials>("credentials").credentials.find((one) => one.principal === "admin")?.secret ?? "";
  }

  set password(secret: string) {
    this.edit<Credentials>("credentials", (all) => all.credentials.forEach((one) => one.principal === "admin" && (one.secret = secret)));
  }

  protected override headers(): Record<string, string> {
    return { ...super.headers(), Authorization: `Basic ${Buffer.from(`admin:${this.password}`).toString("base64")}` };
  }

  protected override flags(): string[] {
    const lines = readFileSync(join(this.config, "master.conf"), "utf8").split("\n");
    return [...super.flags(), ...lines.filter((line) => /^[a-z]/.test(line)).map((line) => `--${line}`)];
  }
}

export async function signIn(page: Page, user: string, password: string): Promise<void> {
  /* Wait until the previous attempt has ended. */
  await page.locator(".sign-in button[type=submit]:enabled").waitFor();
  await page.getByLabel("User").fill(user);
  await page.getByLabel("Password").fill(password);
  await page.keyboard.press("Enter");
}

/* Open a shell in the container of the task that the page shows, and check that the shell
 * answers. */
export async function useTerminal(page: Page): Promise<void> {
  const opened = page.waitForEvent("websocket", (socket) => socket.url().includes("/ui/exec/"));
  await page.getByRole("tab", { name: "Terminal" }).click();
  const answer = (await opened).waitForEvent("framereceived", (frame) => frame.payload.toString().includes("<42>"));
  await page.locator(".terminal textarea").pressSequentially("echo \"<$((6*7))>\"\n");
  await answer;
}

export const signInTests: [string, (w: { cluster: ClosedCluster; page: Page }) => Promise<void>][] = [
  ["a wrong password gets a message, and repeated guesses are throttled", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { id: "/clock", cmd: "echo good morning; while sleep 60; do date; done", cpus: 0.1, mem: 32 });
    await page.goto(`${cluster.url}/ui/apps/clock`);
    await signIn(page, "guest", "wrong");
    await page.getByRole("alert").getByText("The name or the password is wrong.").waitFor();
    /* After wrong passwords, the master refuses further attempts for a while. On a slow
     * machine, the next guess may arrive after this delay. So keep guessing, because the
     * delay grows with each wrong guess. */
    let guesses = 0;
    await until("a repeated guess gets 429", async () => {
      const answer = page.waitForResponse((one) => one.request().method() === "POST" && one.url().endsWith("/muster/session"));
      await signIn(page, "guest", `wrong ${guesses++}`);
      return (await answer).status() === 429;
    });
    await page.getByRole("alert").getByText("Too many failed attempts").waitFor();
  }],

  ["a person signs in, and the browser stores nothing that scripts can read", async ({ cluster, page }) => {
    await signIn(page, "admin", cluster.password);
    await page.getByRole("log").getByText("good morning").waitFor();
    await page.getByRole("button", { name: "Signed in as admin" }).waitFor();
    assert.deepEqual(await page.evaluate("[localStorage.length, sessionStorage.length, document.cookie]"), [0, 0, ""]);
    await page.reload();
    await page.getByRole("log").getByText("good morning").waitFor();
  }],

  ["live updates and terminals use the rights of the signed-in user", async ({ cluster, page }) => {
    await useTerminal(page);
    const news = page.waitForEvent("websocket", (socket) => socket.url().endsWith("/ui/socket"));
    await page.goto(`${cluster.url}/ui/create`);
    let hasNews = false;
    (await news).on("framereceived", () => (hasNews = true));
    await until("live updates arrive", async () => {
      await cluster.ask("PUT", "/v2/apps/news", { cmd: "true", instances: 0, labels: { at: String(Date.now()) } });
      return hasNews;
    });
  }],

  ["when the session ends, the screen stays, and the change is sent again after the sign-in", async ({ cluster, page }) => {
    await page.getByLabel("Name", { exact: true }).fill("late");
    await page.getByLabel("Command", { exact: true }).fill("sleep 1000");
    /* End the session exactly when the page sends this request. If the session ended
     * earlier, another request could get a 401 first, and the sign-in form would cover
     * the "Create" button. */
    await page.route("**/v2/apps", async (route) => {
      await page.context().clearCookies();
      await route.fulfill({ status: 401 });
    }, { times: 1 });
    await page.getByRole("button", { name: "Create" }).click();
    await page.getByText("Your session has expired").waitFor();
    await page.getByLabel("Password").fill(cluster.password);
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "late" }).waitFor();
  }],

  ["a new password ends the session", async ({ cluster, page }) => {
    await cluster.kill();
    cluster.password = "another one";
    await cluster.start();
    await page.getByText("Your session has expired").waitFor();
    await page.getByLabel("Password").fill("another one");
    await page.keyboard.press("Enter");
    await page.getByText("Your session has expired").waitFor({ state: "detached" });
    await page.getByRole("heading", { name: "late" }).waitFor();
  }],

  ["a different user gets a fresh page, and sees which actions are not allowed", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/apps/clock`);
    await page.getByRole("button", { name: "Signed in as admin" }).click();
    await page.getByRole("menuitem", { name: "Sign out" }).click();
    await page.getByRole("heading", { name: "Sign in" }).waitFor();
    assert.equal(await page.getByText("good morning").count(), 0);
    await signIn(page, READER, SECRET);
    await page.getByText("You do not have permission to change this app.").waitFor();
    for (const name of ["Scale", "Restart", "Edit"]) assert.ok(await page.getByRole("button", { name, exact: true }).isDisabled(), name);
    await page.getByRole("tab", { name: "Terminal" }).click();
    await page.getByRole("status").getByText("You may not do this").waitFor();
    await page.getByRole("link", { name: /^clock\./ }).first().click();
    await page.getByText("You do not have permission to change its app.").waitFor();
    assert.ok(await page.getByRole("button", { name: "Stop" }).isDisabled());
    await page.goBack();
    await page.getByRole("button", { name: "More actions" }).click();
    await page.getByRole("menuitem", { name: "Clone" }).click();
    await page.getByRole("button", { name: "Create" }).click();
    await page.getByRole("alert").getByText("You may not do this").waitFor();
    await page.goto(`${cluster.url}/ui/cluster`);
    await page.locator("a.host").click();
    await page.getByRole("button", { name: "Drain" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Drain" }).click();
    await page.getByRole("alert").getByText("You may not do this").waitFor();
    await cluster.ask("PUT", "/muster/jobs/report", { run: { cmd: "true" } });
    await page.goto(`${cluster.url}/ui/jobs/report`);
    await page.getByText("You do not have permission to change this job.").waitFor();
    for (const name of ["Start", "Delete"]) assert.ok(await page.getByRole("button", { name }).isDisabled(), name);
    await page.goto(`${cluster.url}/ui/secrets`);
    await page.getByRole("button", { name: "Add secret" }).click();
    await page.getByLabel("Name", { exact: true }).fill("db");
    await page.getByLabel("Value").fill("word");
    await page.keyboard.press("Control+Enter");
    await page.getByRole("alert").getByText("You may not set or delete the secret").waitFor();
  }],

  ["the list of apps appears only after the sign-in", async ({ cluster, page }) => {
    await page.context().clearCookies();
    await page.goto(`${cluster.url}/ui/`);
    await page.getByRole("heading", { name: "Sign in" }).waitFor();
    assert.equal(await page.locator("table.apps").count(), 0);
    await signIn(page, "admin", cluster.password);
    await page.getByRole("link", { name: "clock" }).waitFor();
    await page.getByRole("button", { name: "Signed in as admin" }).waitFor();
  }],
];
