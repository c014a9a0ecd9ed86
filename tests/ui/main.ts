/* Uses the web page as a person does, with a real cluster behind it. */
import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { chromium, type Page, type Request } from "playwright-core";
import { withMember } from "../../plugins/api/ui/page/screens/edit/members";
import { changeTests, definitionOf, openEditor, saveEditor } from "./changes";
import { Cluster, until } from "./cluster";
import { composeTests } from "./compose";
import { figureTests } from "./figures";
import { historyTests } from "./history";
import { jobTests } from "./jobs";
import { Masters, PASSWORD } from "./masters";
import { peopleTests } from "./people";
import { projectTests } from "./project";
import { Proxy } from "./proxy";
import { releaseTests } from "./releases";
import { Shop } from "./shop";
import { ClosedCluster, signIn, signInTests, useTerminal } from "./signin";
import { texts } from "./texts";
import { variableTests } from "./variables";
import { volumeTests } from "./volumes";
import { wordTests } from "./words";

/* A host name that Muster does not know. An attacker could make such a name resolve to
 * this host (DNS rebinding), so Muster accepts no changes from a page that was opened
 * under this name. */
const STRANGE_NAME = "muster.example.net";
const FLAGS = [`--host-resolver-rules=MAP ${STRANGE_NAME} 127.0.0.1`, "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync"];

type Tests<C extends Cluster> = [string, (w: { cluster: C; page: Page }) => Promise<void>][];

const tests: Tests<Cluster> = [
  ["an empty cluster says what to do next", async ({ cluster, page }) => {
    const session = page.waitForResponse((one) => one.url().endsWith("/muster/session"));
    await page.goto(cluster.url);
    await page.getByRole("heading", { name: "No projects yet" }).waitFor();
    await page.getByText("muster compose up -d").waitFor();
    assert.deepEqual(await (await session).json(), { principal: null }, "nobody has to sign in");
    await page.getByRole("link", { name: "Go to Apps" }).click();
    await page.getByRole("heading", { name: "No apps yet" }).waitFor();
  }],

  ["an app is created in the form, and its output appears", async ({ page }) => {
    await page.keyboard.press("c");
    await page.getByLabel("Name", { exact: true }).fill("shop/clock");
    await page.getByLabel("Command", { exact: true }).fill("echo good morning; while sleep 60; do date; done");
    await page.keyboard.press("Control+Enter");
    await page.getByRole("heading", { name: "clock" }).waitFor();
    await page.getByRole("cell", { name: "Running" }).first().waitFor();
    await page.getByRole("log").getByText("good morning").waitFor();
  }],

  ["a terminal runs a shell in the container", async ({ page }) => {
    await useTerminal(page);
    await page.getByRole("tab", { name: "Logs" }).click();
  }],

  ["an app is scaled", async ({ page }) => {
    await page.getByRole("button", { name: "Scale" }).click();
    await page.getByLabel("Instances").fill("3");
    await page.keyboard.press("Enter");
    await page.getByRole("cell", { name: "Running" }).nth(2).waitFor();
  }],

  ["an app is rolled back to an older version", async ({ page }) => {
    await page.getByRole("button", { name: "Roll back to version 1" }).click();
    await page.getByRole("dialog").getByText("instances").waitFor();
    await page.getByRole("dialog").getByRole("button", { name: "Roll back" }).click();
    await page.getByRole("cell", { name: "Running" }).nth(1).waitFor({ state: "detached" });
  }],

  ["the form and the JSON show the same, and errors appear at their fields", async ({ cluster, page }) => {
    await page.goto(`${cluster.masterUrl}/ui/create`);
    await page.getByLabel("JSON").fill('{"id": "wrong", "cmd": "true", "cpus": -1}');
    assert.equal(await page.getByLabel("CPUs").inputValue(), "-1");
    await page.getByRole("button", { name: "Create" }).click();
    await page.locator(".field.wrong", { hasText: "CPUs" }).locator(".problem").waitFor();
    await page.getByLabel("CPUs").fill("0.1");
    assert.match(await page.getByLabel("JSON").inputValue(), /"cpus": 0.1/);
  }],

  ["members without effect are named after saving, and stored ones stay on the app's screen", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/create`);
    await page.getByLabel("JSON").fill(JSON.stringify({ id: "/warned", cmd: "true", instances: 0, tty: true, storeUrls: ["u"], "<b>memory</b>": 1 }));
    await page.getByRole("button", { name: "Create" }).click();
    await page.locator(".notice", { hasText: "were not saved" }).getByText("'storeUrls' has no effect").waitFor();
    await page.getByText("apps have no '<b>memory</b>'").waitFor();
    await page.getByText("'tty' has no effect").waitFor();
    await page.getByRole("button", { name: "Dismiss" }).click();
    await page.getByText("'storeUrls'").waitFor({ state: "detached" });
    await page.reload();
    await page.getByText("'tty' has no effect").waitFor();
    await cluster.ask("DELETE", "/v2/apps/warned");
  }],

  ["a pod shows its containers, and is scaled, edited and deleted like an app", async ({ cluster, page }) => {
    const container = (name: string) => ({ name, exec: { command: { shell: `echo here is ${name}; while :; do sleep 1; done` } }, resources: { cpus: 0.1, mem: 32 } });
    await page.goto(`${cluster.url}/ui/create`);
    await page.getByLabel("JSON").fill(JSON.stringify({ id: "/pair", containers: [container("left"), container("right")] }));
    await page.getByRole("button", { name: "Create" }).click();
    await page.getByRole("heading", { name: "pair" }).waitFor();
    await page.getByRole("cell", { name: "Running" }).nth(1).waitFor();
    await page.getByRole("link", { name: /^pair\.\w{6}\.right$/ }).click();
    await page.getByRole("log").getByText("here is right").waitFor();
    await page.goto(`${cluster.url}/ui/apps/pair`);
    await page.getByRole("button", { name: "Scale" }).click();
    await page.getByLabel("Instances").fill("2");
    await page.keyboard.press("Enter");
    await page.getByRole("cell", { name: "Running" }).nth(3).waitFor();
    await page.getByRole("link", { name: "Edit" }).click();
    await page.getByLabel("JSON").fill((await page.getByLabel("JSON").inputValue()).replace("here is left", "here is the left one"));
    await saveEditor(page);
    await page.getByText("here is the left one").first().waitFor();
    await page.getByRole("button", { name: "More" }).click();
    await page.getByRole("menuitem", { name: "Delete" }).click();
    await page.getByLabel(/^Type/).fill("pair");
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await page.getByRole("link", { name: "pair", exact: true }).waitFor({ state: "detached" });
  }],

  ["a failing app shows its exit status and its output", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { id: "/broken", cmd: "echo no database here >&2; exit 3", cpus: 0.1, mem: 32 });
    await page.goto(`${cluster.url}/ui/apps/broken`);
    await page.locator(".notice", { hasText: "exited with status 3" }).waitFor();
    await page.locator(".failures .log", { hasText: "no database here" }).first().waitFor();
    await page.getByRole("heading", { name: "broken Crashing" }).waitFor();
  }],

  ["an app that no host can take shows the missing resource", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { id: "/huge", cmd: "sleep 1000", cpus: 0.1, mem: 99999999 });
    await page.goto(`${cluster.url}/ui/`);
    await page.getByRole("link", { name: /^shop Running/ }).waitFor();
    await page.getByText(/Without a project: .* waiting/).getByRole("link").click();
    await page.getByRole("row", { name: /huge.*Waiting.*memory/i }).waitFor();
  }],

  ["if a deployment blocks a change, the user can stop that deployment", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/apps/huge`);
    await page.getByRole("button", { name: "Scale" }).click();
    await page.getByLabel("Instances").fill("0");
    await page.keyboard.press("Enter");
    await page.getByRole("button", { name: "Stop it and scale" }).click();
    await page.getByRole("heading", { name: "This app is suspended" }).waitFor();
  }],

  ["user input is shown as plain text", async ({ cluster, page }) => {
    const evil = '<img src=x onerror="document.title=1">';
    await cluster.ask("POST", "/v2/apps", { id: "/evil", cmd: `echo '${evil}'; sleep 1000`, labels: { note: evil }, cpus: 0.1, mem: 32 });
    await page.goto(`${cluster.url}/ui/apps/evil`);
    await page.getByRole("log").getByText(evil).waitFor();
    assert.equal(await page.locator("main img").count(), 0);
  }],

  ["the list of apps loads with one request, and draws only the rows that are scrolled into view", async ({ cluster, page }) => {
    const all = Array.from({ length: 120 }, (_, n) => ({ id: `/many/app-${n}`, cmd: "true", instances: 0 }));
    await cluster.ask("PUT", "/v2/apps", all);
    const asked: string[] = [];
    const note = (request: Request) => request.url().endsWith("since=") && asked.push(request.url());
    page.on("request", note);
    await page.goto(`${cluster.url}/ui/apps?group=/many`);
    await page.getByRole("link", { name: "app-0", exact: true }).waitFor();
    page.off("request", note);
    assert.deepEqual(asked, [`${cluster.url}/muster/apps?since=`]);
    assert.equal(await page.getByRole("link", { name: "app-119" }).count(), 0, "rows below the screen are not drawn");
    await page.evaluate("scrollTo(0, document.body.scrollHeight)");
    await page.getByRole("link", { name: "app-119" }).waitFor();
    await page.evaluate("scrollTo(0, 0)");
    const first = page.getByRole("row", { name: /app-0/ });
    await first.locator("time").hover();
    assert.match((await first.locator("time").getAttribute("title")) ?? "", /\d:\d\d:\d\d/);
  }],

  ["the list of apps can be changed while it scrolls", async ({ cluster, page }) => {
    try {
      await page.goto(`${cluster.url}/ui/apps?group=/many`);
      await page.getByRole("link", { name: "app-0", exact: true }).waitFor();
      /* React handles a click at once, and a scroll event later. Send both in one go, so
       * that the click's update overtakes the update of the scroll event. */
      await page.locator("button.fold").evaluate((fold: HTMLElement) => {
        scrollTo(0, document.body.scrollHeight);
        dispatchEvent(new Event("scroll"));
        fold.click();
        fold.click();
      });
      await page.getByRole("link", { name: "app-119" }).waitFor();
    } finally {
      await cluster.ask("DELETE", "/v2/groups/many?force=true");
    }
  }],

  ["the search finds an app, and the URL keeps the search text after a reload", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/?status=running`);
    await page.getByRole("link", { name: "clock", exact: true }).waitFor();
    await page.goto(`${cluster.url}/ui/apps`);
    await page.getByRole("link", { name: "broken" }).waitFor();
    await page.keyboard.press("/");
    await page.keyboard.type("clo date");
    await page.getByRole("link", { name: "broken" }).waitFor({ state: "detached" });
    await page.reload();
    assert.equal(await page.getByRole("searchbox").first().inputValue(), "clo date");
    await page.getByRole("searchbox").first().press("Enter");
    await page.getByRole("heading", { name: "clock" }).waitFor();
  }],

  ["the page reconnects when the master comes back", async ({ cluster, page }) => {
    await cluster.kill();
    await page.getByText("No master has responded").waitFor();
    await cluster.start();
    await page.getByText("No master has responded").waitFor({ state: "detached" });
    await page.getByRole("cell", { name: "Running" }).first().waitFor();
  }],

  ["the cluster shows its host", async ({ page }) => {
    await page.keyboard.press("g");
    await page.keyboard.press("c");
    await page.getByRole("heading", { name: "Cluster" }).waitFor();
    await page.locator("a.host").click();
    await page.getByRole("cell", { name: "/shop/clock" }).waitFor();
  }],

  ["a host is drained, and the page shows what its tasks wait for", async ({ page }) => {
    await page.getByRole("button", { name: "Drain" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Drain" }).click();
    await page.getByText(/is being drained: \d+ tasks? left/).waitFor();
    await page.getByText(/^Tasks still running at .*\d.* are stopped/).waitFor();
    /* The tasks keep waiting, because the cluster has no other host for their
     * replacements. */
    await page.getByText("waits for its replacement on another host").first().waitFor();
    await page.getByRole("button", { name: "Reactivate" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Reactivate" }).click();
    await page.getByRole("button", { name: "Drain" }).waitFor();
    await page.getByRole("cell", { name: "/shop/clock" }).waitFor();
  }],

  ["an unreachable host is listed, and removed after its name is typed", async ({ cluster, page }) => {
    /* A real agent would have to be away for more than a minute. */
    const dead = { id: "dead-S9", hostname: "host-9", status: "unreachable", unreachable_since: new Date().toISOString(), total: {}, reserved: {}, tasks: 0 };
    await page.route("**/muster/nodes", async (route) => route.fulfill({ json: { ...((await cluster.ask("GET", "/muster/nodes")) as object), unreachable: [dead], unreachable_count: 1 } }));
    await page.goto(`${cluster.url}/ui/cluster`);
    await page.locator(".card", { hasText: "host-9" }).getByRole("button", { name: "Remove" }).click();
    await page.getByRole("dialog").getByText("empty persistent volumes").waitFor();
    await page.getByLabel(/^Type/).fill("host-9");
    await page.keyboard.press("Enter");
    /* The master has understood the call, and does not know this agent. */
    await page.getByRole("dialog").getByRole("alert").getByText("dead-S9").waitFor();
    await page.unroute("**/muster/nodes");
    await page.keyboard.press("Escape");
  }],

  ["a host shows what is offered, and the cluster sums it up", async ({ cluster, page }) => {
    /* The app scheduler answers offers at once, so the page would rarely see a real
     * offer. The test therefore inserts an offer into the master's answers. */
    const offered = { cpus: 2, mem: 4 * 1024 ** 3 };
    await page.route(/\/muster\/nodes/, async (route) => {
      const response = await route.fetch();
      const body = (await response.json()) as { nodes?: object[] };
      await route.fulfill({ response, json: body.nodes === undefined ? { ...body, offered } : { nodes: body.nodes.map((node) => ({ ...node, offered })) } });
    });
    await page.goto(`${cluster.url}/ui/cluster`);
    await page.getByText("reserved. 2 CPU, 4 GB offered.").waitFor();
    await page.locator("a.host", { hasText: /tasks?, 2 CPU, 4 GB offered/ }).click();
    const fact = page.locator(".facts div", { hasText: "Offered to frameworks" });
    await fact.getByText("2 CPU, 4 GB").waitFor();
    await page.unrouteAll({ behavior: "ignoreErrors" });
    await page.reload();
    await fact.getByText("nothing at the moment").waitFor();
  }],

  ["a framework has a page with its tasks, and roles show their share", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/frameworks`);
    const role = page.getByRole("row", { name: /all frameworks without a role of their own/ });
    await role.getByText(/^\s*[1-9]\d* %$/).waitFor();
    await page.getByRole("link", { name: "marathon", exact: true }).click();
    await page.locator(".facts div", { hasText: "Role" }).getByText("*", { exact: true }).waitFor();
    await page.locator("td a.name").first().click();
    await page.waitForURL(/\/ui\/tasks\//);
  }],

  ["a clone and an edited app keep their secrets", async ({ cluster, page }) => {
    const secrets = { db: { source: "shop/db" }, spare: { source: "shop/spare" } };
    await cluster.ask("POST", "/v2/apps", { id: "/vault", cmd: "true", instances: 0, env: { PASSWORD: { secret: "db" } }, secrets, labels: { a: "b" } });
    await page.goto(`${cluster.url}/ui/create?from=/vault`);
    await page.getByRole("button", { name: "Create" }).click();
    await page.getByRole("heading", { name: "vault-copy" }).waitFor();
    assert.deepEqual((await definitionOf(cluster, "/vault-copy")).secrets, secrets);
    /* When a member is removed, the page replaces the whole definition. */
    await openEditor(cluster, page, "/vault");
    await page.getByLabel("JSON").fill(JSON.stringify({ ...JSON.parse(await page.getByLabel("JSON").inputValue()), labels: undefined }));
    await saveEditor(page);
    assert.deepEqual((await definitionOf(cluster, "/vault")).secrets, secrets);
  }],

  ...["DOCKER", "MESOS"].map((type): Tests<Cluster>[number] => [`a new image changes nothing else in a ${type} container`, async ({ cluster, page }) => {
    const id = `/image-${type.toLowerCase()}`;
    const container = { type, docker: { image: "old", forcePullImage: true }, volumes: [{ containerPath: "/data", hostPath: "/srv", mode: "RO" }], portMappings: [{ containerPort: 80 }] };
    await cluster.ask("POST", "/v2/apps", { id, instances: 0, container, networks: [{ mode: "container/bridge" }] });
    const before = await definitionOf(cluster, id);
    await openEditor(cluster, page, id);
    await page.getByLabel("Image").clear();
    await page.getByLabel("Image").pressSequentially("new");
    await saveEditor(page);
    assert.deepEqual((await definitionOf(cluster, id)).container, withMember(before, "container.docker.image", "new").container);
  }]),

  ["an app whose image is removed runs directly on a host", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { id: "/image-none", cmd: "true", instances: 0, container: { docker: { image: "old" } } });
    await openEditor(cluster, page, "/image-none");
    await page.getByLabel("Image").clear();
    await saveEditor(page);
    assert.equal((await definitionOf(cluster, "/image-none")).container ?? null, null);
  }],

  ["a terminal takes a paste that is longer than one frame", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/apps/shop/clock`);
    const opened = page.waitForEvent("websocket", (socket) => socket.url().includes("/ui/exec/"));
    await page.getByRole("tab", { name: "Terminal" }).click();
    let output = "";
    (await opened).on("framereceived", (frame) => (output += frame.payload.toString()));
    /* "€" has three bytes in UTF-8, so the boundary between two frames falls inside a
     * character. */
    const text = "€".repeat(300_000);
    const input = page.locator(".terminal textarea");
    await input.pressSequentially(`stty raw -echo; echo "<$((6*7))>"; head -c ${Buffer.byteLength(text)} | sha256sum\n`);
    await until("the shell reads", async () => output.includes("<42>"));
    await input.evaluate((element, pasted) => {
      const clipboardData = new DataTransfer();
      clipboardData.setData("text/plain", pasted);
      element.dispatchEvent(new ClipboardEvent("paste", { clipboardData }));
    }, text);
    const sum = createHash("sha256").update(text).digest("hex");
    await until("the program has read the whole text", async () => output.includes(sum));
  }],

  ["the output shows where a part is missing", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { id: "/counter", cmd: "seq 600; printf half; sleep 1000", cpus: 0.1, mem: 32 });
    const log = page.getByRole("log");
    const rows = log.locator("div > div");
    await page.goto(`${cluster.url}/ui/apps/counter`);
    await log.getByText("half").waitFor();
    /* The page may have followed the task from its first line. After a reload, the page
     * reads only the last lines. */
    await page.reload();
    await log.getByText("half").waitFor();
    await log.evaluate((element) => element.scrollTo(0, 0));
    await log.getByText("Earlier logs are not shown").waitFor();
    /* Imitate an agent that has deleted old output. Such an agent answers from a later
     * offset than the page asked for. Answer all further requests too, because the real
     * agent would start again from the first line. */
    await page.route(/\/output\?stream=stdout.*offset=/, (route) => {
      const asked = Number(new URL(route.request().url()).searchParams.get("offset"));
      return route.fulfill({ headers: { "Muster-Offset": String(Math.max(asked, 100_000)) }, body: asked < 100_000 ? "later\n" : "" });
    });
    try {
      await page.getByRole("button", { name: "Follow", exact: true }).click();
      await log.getByText("later").waitFor();
      await page.getByRole("button", { name: "Timestamps" }).click();
      assert.deepEqual((await rows.allTextContents()).slice(-3), ["half", "Some lines are missing here. The host deleted them before they could be loaded.", "later"]);
    } finally {
      await page.unrouteAll({ behavior: "ignoreErrors" });
      await cluster.ask("DELETE", "/v2/apps/counter?force=true");
    }
  }],

  ["on a phone, logs wrap, and earlier lines can be reached", async ({ cluster, page }) => {
    await cluster.ask("POST", "/v2/apps", { id: "/wordy", cmd: "seq -f 'line %g.' 400; seq -s - 100; sleep 1000", cpus: 0.1, mem: 32 });
    const log = page.getByRole("log");
    const isInView = (text: string) => log.getByText(text).evaluate((line) => {
      const [own, box] = [line, line.closest(".log") ?? line].map((element) => element.getBoundingClientRect());
      return own.top >= box.top && own.bottom <= box.bottom && own.right <= box.right;
    });
    await page.setViewportSize({ width: 390, height: 844 });
    try {
      await page.goto(`${cluster.url}/ui/apps/wordy`);
      await until("the whole last line is in view", () => isInView("99-100"));
      assert.equal(await log.getByText("line 1.").count(), 0);
      await log.getByRole("button", { name: "Show earlier lines" }).click();
      await log.getByText("line 1.").waitFor();
      await page.getByLabel("Search logs").fill("line 300.");
      await until("the match is in view", () => isInView("line 300."));
    } finally {
      await page.setViewportSize({ width: 1280, height: 800 });
      await cluster.ask("DELETE", "/v2/apps/wordy?force=true");
    }
  }],

  ["the squares in the picture of many hosts have accessible labels", async ({ cluster, page }) => {
    const { nodes } = (await cluster.ask("GET", "/muster/nodes")) as { nodes: object[] };
    const host = (n: number) => ({ ...nodes[0], id: `id-${n}`, hostname: `host-${n}`, total: { cpus: 4, mem: 1000 }, reserved: { cpus: 3, mem: 100 } });
    await page.route(/\/muster\/nodes/, (route) => route.fulfill({ json: { nodes: Array.from({ length: 13 }, (_, n) => host(n)) } }));
    try {
      await page.goto(`${cluster.url}/ui/cluster`);
      await page.getByRole("list", { name: /memory or CPUs, whichever is larger/ }).getByRole("listitem", { name: "host-0: 75 % reserved" }).waitFor();
    } finally {
      await page.unrouteAll({ behavior: "ignoreErrors" });
    }
  }],

  ["a proxy can show the page below a path", async ({ cluster, page }) => {
    const proxy = new Proxy(cluster.url);
    const url = await proxy.start();
    try {
      const news = page.waitForEvent("websocket", (socket) => socket.url() === `${url.replace("http", "ws")}/ui/socket`);
      await page.goto(`${url}/`);
      let hasNews = false;
      (await news).on("framereceived", () => (hasNews = true));
      /* Repeat the change, because the first change may happen before the socket is
       * open. */
      await until("live updates come through the proxy", async () => {
        await cluster.ask("PUT", "/v2/apps/news", { cmd: "true", instances: 0, labels: { at: String(Date.now()) } });
        return hasNews;
      });
      await page.getByRole("link", { name: /^shop / }).click();
      await page.getByRole("link", { name: "clock", exact: true }).click();
      assert.equal(page.url(), `${url}/ui/apps/shop/clock`);
      await page.reload();
      await page.getByRole("log").getByText("good morning").waitFor();
      await useTerminal(page);
    } finally {
      await page.goto("about:blank");
      proxy.end();
    }
  }],

  ["a page opened under an untrusted host name shows everything, and explains why it is read-only", async ({ cluster, page }) => {
    await page.goto(`${cluster.url.replace("127.0.0.1", STRANGE_NAME)}/ui/apps/shop/clock`);
    await page.locator(".banner", { hasText: "a name that someone else may control" }).waitFor();
    await page.getByRole("log").getByText("good morning").waitFor();
    await page.getByRole("tab", { name: "Terminal" }).click();
    await page.locator(".tabs", { hasText: "a name that someone else may control" }).waitFor();
  }],

  ["an app is deleted after its name is typed", async ({ cluster, page }) => {
    await page.goto(`${cluster.url}/ui/apps/shop/clock`);
    await page.getByRole("button", { name: "More actions" }).click();
    await page.getByRole("menuitem", { name: "Delete" }).click();
    assert.ok(await page.getByRole("button", { name: "Delete" }).isDisabled());
    await page.getByLabel(/Type clock/).fill("clock");
    await page.getByText("Looking for volumes").waitFor({ state: "detached" });
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "Apps" }).waitFor();
    await page.getByRole("link", { name: "clock", exact: true }).waitFor({ state: "detached" });
  }],
];

/* Variants and large sizes, which the short form leaves out. No other test builds on them. */
const ONLY_LONG = [
  "a host shows what is offered", "a new image changes nothing else in a MESOS", "an app whose image is removed", "a terminal takes a paste",
  "the output shows where a part is missing", "the squares in the picture", "the first deployment has one step", "a dialog notices",
  "the form sets volumes", "the list of 10,000 jobs", "an admin approves a setting", "a user changes their password", "all other screens are accessible",
  "a failed release says why, and an order", "without the plugin", "a refused deletion can be forced",
];

function testTexts(): number {
  let failed = 0;
  for (const [name, test] of texts) {
    try {
      test();
      console.log(`ok    ${name}`);
    } catch (error) {
      failed++;
      console.log(`FAILED ${name}\n${String((error as Error).message)}`);
    }
  }
  return failed;
}

async function testPage<C extends Cluster>(cluster: C, all: Tests<C>): Promise<number> {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: FLAGS });
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, ignoreHTTPSErrors: true });
  const complaints: string[] = [];
  page.setDefaultTimeout(60_000);
  page.on("pageerror", (error) => complaints.push(error.message));
  page.on("console", (message) => message.text().includes("Content Security Policy") && complaints.push(message.text()));
  /* No answer may have the header WWW-Authenticate, because it makes browsers open their
   * own password dialog. */
  page.on("response", (answer) => "www-authenticate" in answer.headers() && complaints.push(`a challenge from ${answer.url()}`));
  let failed = 0;
  try {
    await cluster.start();
    for (const [name, test] of all) {
      if (process.env.TEST_SHORT && ONLY_LONG.some((start) => name.startsWith(start))) continue;
      if (!new RegExp(process.env.UI_TESTS ?? "").test(name)) continue;
      try {
        await test({ cluster, page });
        assert.deepEqual(complaints.splice(0), [], "the browser reported errors");
        console.log(`ok    ${name}`);
      } catch (error) {
        failed++;
        const shots = join(process.cwd(), "ui-failures");
        const shot = join(shots, `${name.replace(/\W+/g, "-")}.png`);
        mkdirSync(shots, { recursive: true });
        await page.screenshot({ path: shot });
        console.log(`FAILED ${name} (${shot})\n${String((error as Error).message)}`);
      }
    }
  } finally {
    await browser.close();
    if (failed > 0) console.log(cluster.log().split("\n").slice(-30).join("\n"));
    await cluster.end();
  }
  return failed;
}

/* Open the page on a standby master and on the leading master, then kill the latter. */
async function testFailover(): Promise<number> {
  const masters = new Masters(`zk://${process.env.MUSTER_TEST_ZK}/muster`);
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: FLAGS });
  const context = await browser.newContext();
  context.setDefaultTimeout(60_000);
  const page = await context.newPage();
  try {
    await masters.start();
    await page.goto(`${masters.standbyUrl}/ui/`);
    await signIn(page, "admin", PASSWORD);
    await page.getByText("Leader: master-1").waitFor();
    await page.getByRole("link", { name: "clock", exact: true }).click();
    await useTerminal(page);
    console.log("ok    a terminal works through a standby");
    await page.getByRole("link", { name: "Cluster" }).click();
    const card = (name: string, text: RegExp) => page.locator(".masters .card", { hasText: name }).getByText(text);
    await card("master-1", /^leader for/).waitFor();
    await card("master-2", /^standby/).waitFor();
    const orphan = await context.newPage();
    await orphan.goto(`${masters.leaderUrl}/ui/cluster`);
    await orphan.locator(".masters .card", { hasText: "master-2" }).waitFor();
    masters.killLeader();
    await page.getByText("master-2 is now the leader").waitFor();
    await card("master-2", /^leader for/).waitFor();
    await card("master-1", /^unreachable for/).waitFor();
    await page.getByText(/[Mm]aster master-1:\d+ has been away for/).waitFor();
    await page.getByRole("link", { name: "Apps", exact: true }).click();
    await page.getByRole("link", { name: "clock", exact: true }).click();
    await page.getByRole("log").getByText("good morning").waitFor();
    console.log("ok    the page shows all masters, and uses the new leader without a new sign-in");
    await orphan.locator(".masters .card", { hasText: "master-1" }).getByText("not responding").waitFor();
    assert.equal(await orphan.getByText(/^leader\b/i).count(), 0, "the dead master is not shown as leading");
    await orphan.getByPlaceholder("Find an app").fill("clock");
    await orphan.locator(".banner").getByRole("link").click();
    await orphan.getByText("Leader: master-2").waitFor();
    assert.equal(orphan.url(), `${masters.standbyUrl}/ui/apps?q=clock`);
    console.log("ok    a page whose master has died leads to the same screen on the other master");
    return 0;
  } finally {
    await browser.close();
    await masters.end();
  }
}

async function testAll(): Promise<number> {
  return testTexts() + (await testPage(new Cluster(), [...tests, ...changeTests, ...historyTests, ...releaseTests, ...volumeTests, ...jobTests])) + (await testPage(new ClosedCluster(), [...signInTests, ...peopleTests]));
}

/* Each of these files deploys its own project and signs in, so it needs no earlier test. */
const ON_BOTH_RUNTIMES: Tests<Shop> = [
  ...variableTests,
  ...wordTests,
];

function testProjects(runtime: Shop["runtime"]): Promise<number> {
  const everyday = runtime === "native" && process.env.TEST_SHORT ? [] : [...projectTests, ...figureTests, ...composeTests];
  return testPage(new Shop(runtime), [...everyday, ...ON_BOTH_RUNTIMES]);
}

const SUITES: Record<string, () => Promise<number>> = { failover: testFailover, project: () => testProjects("docker"), native: () => testProjects("native") };

(SUITES[process.argv[2]] ?? testAll)().then(
  (failed) => process.exit(failed > 0 ? 1 : 0),
  (error: Error) => {
    console.log(error.stack);
    process.exit(1);
  },
);
