/* Tests of the page's pure functions. They need no browser. */
import { strict as assert } from "node:assert";
import { withChanges } from "../../plugins/api/ui/page/data/apps";
import type { MarkedApp } from "../../plugins/api/ui/page/data/apps";
import type { AppPage, AppRow, Master, ProjectRelease, Volume } from "../../plugins/api/ui/page/data/types";
import { afterImageChange, cloned, editable, member, openProblems, problemsAt, restored, withMember } from "../../plugins/api/ui/page/screens/edit/members";
import { readable } from "../../plugins/api/ui/page/data/http";
import { kindsOf } from "../../plugins/api/ui/page/parts/kinds";
import { linesOf } from "../../plugins/api/ui/page/screens/apps/filter";
import { spansOf } from "../../plugins/api/ui/page/text/ansi";
import { withoutCommands, withoutForce } from "../../plugins/api/ui/page/text/commands";
import { dependentsOf, fateOf } from "../../plugins/api/ui/page/text/deletion";
import { factsOf } from "../../plugins/api/ui/page/text/definition";
import { differences, inBrief, secretsBack, versionText } from "../../plugins/api/ui/page/text/differences";
import { entryFor, hasDomain, hasRole, portsOf, siteOf, withoutDomain } from "../../plugins/api/ui/page/text/domains";
import { duration, number, sentence, shortTask, size, sizeOf, webAddress, whole } from "../../plugins/api/ui/page/text/format";
import { jobOfTask, verdictOf, zoneTime } from "../../plugins/api/ui/page/text/jobs";
import { addressOn, servingMaster } from "../../plugins/api/ui/page/text/masters";
import { splitAtRuns } from "../../plugins/api/ui/page/text/wording";
import { bytesUsage, cpuUsage } from "../../plugins/api/ui/page/text/usage";
import { sortedBy } from "../../plugins/api/ui/page/text/order";
import { MAX_ROWS, type Source, withGap, withoutTimes, withText } from "../../plugins/api/ui/page/text/output";
import { learnCompose, terms } from "../../plugins/api/ui/page/text/compose";
import { conditionOf, releaseOf, withServiceNames } from "../../plugins/api/ui/page/text/projects";
import { canPromote } from "../../plugins/api/ui/page/text/releases";
import { secretName, secretTitle, trimmedValue, variableProblem } from "../../plugins/api/ui/page/text/secrets";
import { fromFirstData, gapsOf, rate, roundUp, timeTicks } from "../../plugins/api/ui/page/text/graphs";
import { importAfterSet, importNotes, importsAfterRemoval, variableNameProblem } from "../../plugins/api/ui/page/text/variables";
import { amountsText, detailsOf, historyOf, ownReason, problemText, rollBackText, splitAtApps, stepsOf, stepText, sumUpApps, withoutStep } from "../../plugins/api/ui/page/text/sentences";

const MB = 1024 ** 2;

function app(id: string, more: Partial<MarkedApp> = {}): MarkedApp {
  return { id, status: "running", instances: 2, running: 2, healthy: 0, unhealthy: 0, staged: 0, cpus: 1, mem: 1, labels: {}, has_checks: false, deployments: [], version: "2026-01-01T00:00:00.000Z", ...more };
}

export const texts: [string, () => void][] = [
  ["changes are put into the list of apps", () => {
    const first = withChanges(undefined, { version: "1", complete: true, apps: [app("/a"), app("/b")] });
    const changes = { version: "2", complete: false, apps: [app("/c"), app("/b", { instances: 5 })], gone: ["/a"] };
    assert.deepEqual(withChanges(first, changes), { version: "2", apps: [app("/b", { instances: 5 }), app("/c")] });
    assert.equal(withChanges(first, { version: "1", complete: false, apps: [], gone: [] }), first);
    assert.deepEqual(withChanges(first, { version: "x", complete: true, apps: [app("/d")] }).apps, [app("/d")]);
    assert.deepEqual(withChanges(first, { apps: [app("/e")] }), { version: undefined, apps: [app("/e")] }, "the answer of an older master, without a version, replaces the list");
  }],
  ["numbers, sizes and times are short", () => {
    assert.deepEqual([0.954, 1.25, 14.4, 512].map(number), ["0.95", "1.3", "14", "512"]);
    assert.deepEqual([0, 999, 512 * MB, 1.5 * 1024 * MB].map(size), ["0 B", "999 B", "512 MB", "1.5 GB"]);
    assert.equal(sizeOf(1.3 * 1024 * MB, 2048 * MB), "1.3 of 2 GB");
    assert.equal(sizeOf(64 * MB, 23 * 1024 * MB), "64 MB of 23 GB");
    assert.deepEqual([400, 59_000, 61_000, 3_600_000, 3 * 86_400_000].map(duration), ["0 s", "59 s", "1 min", "1 h", "3 days"]);
  }],
  ["only web addresses become links", () => {
    assert.equal(webAddress("https://a.example/x"), "https://a.example/x");
    for (const text of ["javascript:alert(1)", "data:text/html,x", " https://a", "//a", "http://", ""]) assert.equal(webAddress(text), null, text);
  }],
  ["task names are shortened, and are not capitalised in a sentence", () => {
    assert.equal(shortTask("shop_cart.c10e5010-fdf5-11f1-a767-5f119268649c"), "cart.68649c");
    assert.equal(shortTask("eu_shop.instance-c10e5010-fdf5-11f1-a767-5f119268649c.log"), "shop.68649c.log");
    const ofRun = "shop_dump.20260105030000sched.c10e5010-fdf5-81f1-c767-5f119268649c";
    assert.deepEqual([shortTask(ofRun), jobOfTask(ofRun)], ["dump.68649c", "shop.dump"]);
    assert.deepEqual(["other", "job.7"].map(shortTask), ["other", "job.7"]);
    assert.equal(sentence("step 1 of 2: waits"), "Step 1 of 2: waits.");
    assert.equal(sentence("cart.8f on a: waits"), "cart.8f on a: waits.");
  }],
  ["a deployment step lists its apps once, and each app shows its own waiting reason", () => {
    const start = ["/a", "/b/c", "/d", "/e", "/f", "/g", "/h", "/i"].map((id) => ({ action: "start", app: id }));
    assert.equal(stepText(start.slice(0, 2)), "Start a, c");
    assert.equal(stepText([...start, { action: "StopApplication", app: "/x" }]), "Start a, c, d, e, f, g and 2 more. Stop x");
    assert.equal(ownReason(app("/a", { why: "step 2 of 2: waits for /b/c", why_lead: "step 2 of 2: waits for /b/c", wait_app: "/b/c" })), "");
    assert.equal(ownReason(app("/a", { why: "step 2 of 2: 1 of 4 healthy", why_lead: "step 2 of 2: " })), "1 of 4 healthy");
    assert.equal(ownReason(app("/a", { why: "a check fails: no (h); step 2 of 2: waits for /b", why_lead: "step 2 of 2: waits for /b", wait_app: "/b" })), "a check fails: no (h)");
  }],
  ["an instance without a good health check is not drawn as healthy", () => {
    const shown = (more: Partial<AppRow>) => kindsOf(app("/a", { instances: 4, ...more })).map(([kind, n]) => `${n} ${kind}`).join(", ");
    assert.equal(shown({ running: 3, healthy: 1, unhealthy: 1, has_checks: true, status: "deploying" }), "1 good, 1 bad, 1 busy, 1 none");
    assert.equal(shown({ running: 2, staged: 1, status: "failing" }), "2 good, 0 bad, 1 busy, 1 bad");
    assert.equal(shown({ running: 4, has_checks: true }), "4 good, 0 bad, 0 busy, 0 none");
  }],
  ["escape sequences become styles or disappear", () => {
    assert.deepEqual(spansOf("\x1b[1;31mred\x1b[0m plain\x1b[K"), [{ text: "red", style: "b c1" }, { text: " plain", style: "" }]);
    assert.deepEqual(spansOf("\x1b[38;5;1ma\x1b[1;48;2;0;31;0;32mb"), [{ text: "a", style: "" }, { text: "b", style: "b c2" }]);
    assert.deepEqual(spansOf("10 %\r90 %\r"), [{ text: "90 %", style: "" }]);
  }],
  ["the differences between two versions are listed by member", () => {
    const before = { id: "/a", mem: 32, env: { A: "1" }, labels: {}, container: { docker: { image: "a:1" } }, version: "x" };
    const after = { id: "/a", mem: 32, env: { A: "1", B: "2" }, container: { docker: { image: "a:2" } }, version: "y" };
    const found = differences(before, after);
    assert.deepEqual(found.map((d) => d.member), ["env.B", "container.docker.image"]);
    assert.equal(inBrief(found), "It adds env.B and sets the image to a:2.");
    const docker = (value: string) => ({ container: { docker: { parameters: [{ key: "env", value }] } } });
    const inPod = { containers: [{ name: "c", resources: {}, environment: { A: "hunter2" } }] };
    for (const [one, other] of [[{}, docker("A=hunter2")], [docker("A=1"), docker("A=hunter2")], [{}, inPod], [{ env: { A: { secret: "s" } } }, { env: { A: "hunter2" } }]]) {
      const [{ values, ...seen }] = differences(one, other);
      assert.doesNotMatch(JSON.stringify(seen), /hunter2/);
      assert.match(values?.after ?? "", /hunter2/);
    }
    assert.equal(inBrief(differences({ ...after, cmd: "a" }, before)), "It removes env.B, sets the image to a:1, and makes 1 more change.");
    assert.deepEqual(differences({ checks: [{ path: "/a", n: 1 }] }, { checks: [{ path: "/b", n: 1 }] }), [{ member: "checks[0].path", before: "/a", after: "/b" }]);
    assert.deepEqual(differences(before, before), []);
    assert.deepEqual(differences({}, { reachableFrom: [] }), [{ member: "reachableFrom", before: "nothing", after: "only its own group" }]);
    assert.deepEqual(differences({ mem: 32 }, { mem: 64 }), [{ member: "mem", before: "32 MB", after: "64 MB" }]);
    const pod = (user: string) => ({ containers: [{ name: "web", resources: {}, user }, { name: "log", resources: {} }] });
    assert.deepEqual(differences(pod("a"), pod("b")), [{ member: "containers.web.user", before: "a", after: "b" }]);
  }],
  ["the lines of several streams are joined, and a line that is cut in two stays one line", () => {
    const [out, err]: Source[] = [{ task: "a", stream: "stdout" }, { task: "a", stream: "stderr" }];
    const rows = withText(withText(withText(withGap([], out), out, "one\ntw"), err, "oh\n"), out, "o\n\nhalf");
    assert.deepEqual(withText(withGap(rows, out), out, "later\n").map((row) => row.text || row.kind), ["earlier", "one", "two", "oh", "line", "half", "missing", "later"]);
    assert.deepEqual(withText(rows, { ...out, task: "b" }, "own").slice(-2).map((row) => row.text), ["half", "own"]);
    const long = withText(rows, out, "x\n".repeat(MAX_ROWS));
    assert.deepEqual([long.length, long[0].kind], [MAX_ROWS + 1, "earlier"]);
  }],
  ["a definition is shown whole, without its default values", () => {
    const container = { type: "DOCKER", docker: { image: "a:1", privileged: false, forcePullImage: true }, portMappings: [{ containerPort: 80, hostPort: 0, name: "http", labels: {} }] };
    const facts = factsOf({ id: "/a", instances: 2, cpus: 1, mem: 64, disk: 0, container, env: { A: "$&", B: { secret: "s" } }, healthChecks: [{ protocol: "TCP", port: 81 }], backoffSeconds: 1, backoffFactor: 2, novel: { x: 0 } });
    assert.deepEqual(Object.fromEntries(facts), {
      Image: ["a:1", "forcePullImage true"],
      Instances: ["2, each with 1 CPU, 64 MB"],
      Ports: ["http: 80 in the container, any host port"],
      Environment: ["A=$&", "B is the secret s"],
      "Health checks": ["TCP, port 81"],
      "Other settings": ["backoffFactor 2", "novel.x 0"],
    });
  }],
  ["going back keeps the number of instances, unless nothing else differs", () => {
    assert.deepEqual(restored({ cmd: "a", instances: 1, version: "x" }, { cmd: "b", instances: 5 }), { cmd: "a", instances: 5 });
    assert.deepEqual(restored({ cmd: "a", instances: 1 }, { cmd: "a", instances: 5 }), { cmd: "a", instances: 1 });
    assert.deepEqual(restored({ containers: [1], scaling: { instances: 1 } }, { containers: [2], scaling: { instances: 5 } }), { containers: [1], scaling: { instances: 5 } });
  }],
  ["versions, rollbacks and problems are told in sentences", () => {
    assert.deepEqual([{ number: 1 }, { changes: [] }, { changes: [{ member: "mem", before: 1, after: 2 }] }, {}].map((v) => versionText({ version: "", ...v })), ["The app was created.", "The app was restarted.", "It sets the memory to 2 MB.", ""]);
    const mixed = { id: "", step: 1, steps: [{ actions: [{ action: "StartApplication", app: "/new" }] }, { actions: [{ action: "scale", app: "/new" }, { action: "scale", app: "/old" }] }] };
    assert.deepEqual(stepsOf(mixed), [{ number: 2, text: "Start new. Scale old" }]);
    assert.equal(rollBackText(mixed).text, "This deployment creates /new, so the rollback deletes that app. The other apps return to their previous versions.");
    assert.equal(rollBackText({ ...mixed, steps: mixed.steps.slice(1) }).deletes, false);
    assert.equal(problemText({ path: "/fetch(0)/uri", text: "is missing" }), '"fetch[0].uri" is missing.');
    assert.deepEqual(splitAtApps("2 apps are failing: /a/b, /c.", ["/a/b", "/c"]), ["2 apps are failing: ", "/a/b", ", ", "/c", "."]);
    assert.deepEqual(splitAtApps("The disk /var is full."), ["The disk /var is full."]);
  }],
  ["an app has a role if one of its entries has a check", () => {
    const entries = [undefined, "typo", [null, { port: "sql" }], [{ port: "sql" }, { port: "sql", roleCheck: { path: "/primary" } }]];
    assert.deepEqual(entries.map((expose) => hasRole({ expose })), [false, false, false, true]);
  }],
  ["one member changes and the others stay", () => {
    const start = { id: "a", container: { docker: { image: "x" }, volumes: [1] } };
    assert.deepEqual(withMember(start, "container.docker.image", undefined), { id: "a", container: { volumes: [1] } });
    assert.deepEqual(withMember(start, "env.A", "1"), { ...start, env: { A: "1" } });
    assert.equal(member(start, "container.docker.image"), "x");
    assert.equal(member(start, "cmd.value"), undefined);
    assert.deepEqual(editable({ id: "a", tasks: [], version: "x", cmd: "true" }), { id: "a", cmd: "true" });
  }],
  ["a container without an image is removed only if it has no settings", () => {
    const after = (container: object) => afterImageChange({ container }).container;
    const docker = { forcePullImage: false, parameters: [], privileged: false };
    const volumes = [{ containerPath: "/data" }];
    assert.deepEqual(after({ docker: { image: "x" } }), { type: "DOCKER", docker: { image: "x" } });
    assert.equal(after({ type: "DOCKER", docker, volumes: [] }), undefined);
    assert.deepEqual(after({ type: "DOCKER", docker, volumes }), { type: "DOCKER", volumes });
    assert.deepEqual(after({ type: "DOCKER", docker: { privileged: true } }), { type: "DOCKER", docker: { privileged: true } });
    assert.deepEqual(after({ type: "MESOS", docker, volumes: [] }), { type: "MESOS", volumes: [] });
  }],
  ["a clone gets service ports of its own", () => {
    const ports = [{ port: 10000, name: "http" }];
    assert.deepEqual(cloned({ id: "/a", expose: [{ port: 0, as: 80, public: 8000, host: "a.org", path: "/a" }] }), { id: "a-copy", expose: [{ port: 0, as: 80 }] });
    assert.deepEqual(cloned({ id: "/shop/a", portDefinitions: ports }), { id: "shop/a-copy", portDefinitions: [{ port: 0, name: "http" }] });
    assert.deepEqual(cloned({ id: "/a", portDefinitions: ports, requirePorts: true }), { id: "a-copy", portDefinitions: ports, requirePorts: true });
    const bridge = (port: object) => ({ container: { type: "DOCKER", portMappings: [port] } });
    assert.deepEqual(cloned({ id: "/a", ...bridge({ containerPort: 80, hostPort: 0, servicePort: 10001 }) }), { id: "a-copy", ...bridge({ containerPort: 80, hostPort: 0 }) });
  }],
  ["a graph tells gaps from zero, and has round scales", () => {
    assert.deepEqual(gapsOf({ times: [0, 1, 2, 3, 4, 5, 6], values: [null, 0, 0, null, null, 5, null] }), [[0, 1], [2, 5], [5, 6]]);
    assert.deepEqual([0, 1 / 3600, 12.4, 25_300].map(rate), ["0", "0.00028", "12", "25k"]);
    assert.deepEqual([roundUp(0), roundUp(41), roundUp(81), roundUp(1000, true)], [1, 60, 100, 1024]);
    const from = new Date(2026, 0, 5, 23, 30).getTime();
    assert.deepEqual([...timeTicks(from, from + 3_600_000).values()], ["23:30", "23:45", "6 Jan", "00:15", "00:30"]);
  }],

  ["a graph begins with its first measurement or release", () => {
    const startOf = (measured: number, ...released: number[]) => {
      const values = Array.from({ length: 60 }, (_, n) => (n === measured ? 0 : null));
      const series = { requests: values, errors: [], slow: [], cpus: values.map(() => null), mem: [] };
      const cut = fromFirstData({ from_ms: 0, step_ms: 10, series, totals: { requests: 0, errors: 0, slow: 0 }, releases: released.map((at) => ({ at_ms: at, app: "/a", failed: false })) });
      assert.equal(cut.from_ms + 10 * cut.series.requests.length, 600);
      return cut.from_ms;
    };
    assert.deepEqual([startOf(0), startOf(40), startOf(40, 385), startOf(59), startOf(-1)], [0, 400, 380, 550, 0]);
  }],

  ["the search finds a domain by a part of it, or by an address that it serves", () => {
    const domains = ["shop.example.org/api", "*.blog.org"].map((text) => ({ app: "/a", text }));
    for (const word of ["shop.ex", "https://shop.example.org/", "shop.example.org:8080/api/v1?x", "ann.blog.org/today"]) assert.ok(hasDomain(domains, word), word);
    for (const word of ["https://", "shop.example.org/apiary", "ann.blog.org.uk", "www.shop.example.org"]) assert.ok(!hasDomain(domains, word), word);
  }],

  ["a project's screens shorten its own ids, except in commands", () => {
    const project = { id: "/shop", apps: [{ id: "/shop/web" }], jobs: [{ id: "shop.migrate" }] };
    assert.equal(withServiceNames(project, "/shop/web: waits for the job shop.migrate."), "web: waits for the job migrate.");
    assert.deepEqual(["web: it waits", "memory: too little"].map((text) => withServiceNames(project, sentence(text))), ["web: it waits.", "Memory: too little."]);
    learnCompose(new Map([["/shop/my-app", "my_app"], ["/shop/my-job", "my_job"], ["/shop/volumes", ""]]), true);
    const ids = "/shop/my-app waits for shop.my-job, my-app.8f2c1a and /shop/volumes.";
    assert.equal(withServiceNames({ ...project, apps: [{ id: "/shop/my-app" }, { id: "/shop/volumes" }], jobs: [{ id: "shop.my-job" }] }, ids), "my_app waits for my_job, my_app.8f2c1a and the shared volumes.");
    assert.equal(withServiceNames(undefined, ids), "shop/my_app waits for shop/my_job, my_app.8f2c1a and the shared volumes of shop.");
    assert.equal(terms`An app's tasks, such as ${"app"}`, "A service's containers, such as app");
    learnCompose(new Map(), false);
    const others = "/shop/website, /old/shop/web, host:5052/shop/web, shop.migrate.org and 'muster app why /shop/web'";
    assert.equal(withServiceNames(project, others), others);
  }],

  ["a version that an automatic rollback has created belongs to the last good release", () => {
    const at = (second: number) => `2026-01-01T00:00:0${second}.000Z`;
    const release = (number: number, id: string, rolledBack = false): ProjectRelease => ({ number, at: at(number), kind: "apply", outcome: "unknown", rolledBack, changes: [{ kind: "app", id, action: "update", version: at(number) }] });
    const releases = [release(5, "/a"), release(3, "/a", true), release(2, "/b"), release(1, "/a")];
    assert.deepEqual([0, 1, 3, 4, 5].map((second) => releaseOf(releases, "/a", at(second))?.number), [undefined, 1, 3, 1, 5]);
  }],

  ["stored variables follow the CLI's rules for names and imported files", () => {
    assert.deepEqual(["A_1", "1A", "A=b", "../A", "COMPOSE_FILE", "A".repeat(129)].map((name) => variableNameProblem("/shop", name) === ""), [true, false, false, false, false, false]);
    const record = { name: "r", file: { path: "db.env", stored: ["PW", "URL"], empty: ["KEY"], local: [], omitted: ["TZ"], scoped: ["URL"], sources: { URL: ["PW"] } } };
    assert.deepEqual(importsAfterRemoval([record], "URL")[0].file, { ...record.file, stored: ["PW"], scoped: [], sources: {} });
    assert.deepEqual(importsAfterRemoval([record], "OTHER"), []);
    assert.deepEqual(importAfterSet([record], "KEY", true)?.file, { ...record.file, stored: ["PW", "URL", "KEY"], empty: [] });
    for (const found of [importAfterSet([record], "KEY", false), importAfterSet([record, record], "KEY", true), importAfterSet([record], "TZ", true)]) assert.equal(found, undefined);
    assert.deepEqual(["PW", "URL", "KEY", "TZ", "OTHER"].map((name) => importNotes([record], name, true).length), [1, 1, 1, 1, 0]);
  }],

  ["a refusal keeps its cause, and loses its advice to force", () => {
    assert.equal(withoutForce("It loses /data. To go on anyway, repeat the command with --allow-data-loss. In the API, use force=true."), "It loses /data. The CLI's option --allow-data-loss overrides this");
    assert.equal(withoutForce("It would not fit (--force accepts that). Wait, or add --force."), "It would not fit. Wait.");
  }],

  ["the history of a health check shows only the known times", () => {
    const [first, later, last] = [1, 2, 3].map((minute) => `2026-01-01T00:0${minute}:00.000Z`);
    const past = (more: object) => {
      const { words, at } = historyOf({ purpose: "health", protocol: "http", ...more });
      return `${words} ${at}`;
    };
    assert.equal(past({ good: true, first_success: first, last_success: first }), `passing for ${first}`);
    assert.equal(past({ good: true, last_failure: first, first_success: later, last_success: later }), `passing for ${later}`);
    assert.equal(past({ good: true, first_success: first, last_failure: later, last_success: last }), `last failed ${later}`);
    assert.equal(past({ good: false, first_success: first, last_success: later, last_failure: last }), `last passed ${later}`);
  }],
  ["validation errors are matched to their fields", () => {
    const problems = ["/cpus", "/healthChecks(0)/path", "/env/A", "/cpusX", "/"].map((path) => ({ path, text: "wrong" }));
    const at = (path: string) => problemsAt(problems, path).map((p) => p.path);
    assert.deepEqual([at("cpus"), at("healthChecks"), at("env"), at("mem")], [["/cpus"], ["/healthChecks(0)/path"], ["/env/A"], []]);
  }],
  ["validation errors disappear when their member changes", () => {
    const problems = ["/id", "/healthChecks(0)/path", "/"].map((path) => ({ path, text: "wrong" }));
    const sent = { id: "A", healthChecks: [{ path: "x" }] };
    assert.deepEqual(openProblems(problems, sent, { ...sent }), problems);
    assert.deepEqual(openProblems(problems, sent, { ...sent, id: "a" }), [problems[1]]);
  }],
  ["validation errors are shown in plain words, not as regular expressions", () => {
    assert.equal(readable("must fully match regular expression 'x'", "/id"), "Use lower-case letters, digits and hyphens. Use a slash to put the app in a group.");
    assert.equal(readable("must fully match regular expression 'x'", "/role"), "must fully match regular expression 'x'");
    assert.equal(readable("error.min", "/cpus"), "is too small");
  }],
  ["apps are a tree by name, and a list in other orders", () => {
    const apps = [app("/shop/b"), app("/z"), app("/shop/a", { status: "failing" }), app("/shop/eu/c")];
    const ids = (sort: string, closed: string[]) => linesOf(apps, sort, new Set(closed)).map((line) => ("app" in line ? line.app.id : `[${line.group}]`));
    assert.deepEqual(ids("", []), ["/z", "[/shop]", "/shop/a", "/shop/b", "[/shop/eu]", "/shop/eu/c"]);
    assert.deepEqual(ids("", ["/shop"]), ["/z", "[/shop]", "[/shop/eu]", "/shop/eu/c"]);
    assert.deepEqual(ids("status", []), ["/shop/a", "/shop/b", "/shop/eu/c", "/z"]);
  }],
  ["usage without a measurement is unknown, and not zero", () => {
    assert.deepEqual([bytesUsage(undefined, MB), bytesUsage(MB), bytesUsage(MB, 2 * MB)], ["unknown", "1 MB", "1 of 2 MB"]);
    assert.deepEqual([cpuUsage(), cpuUsage(0), cpuUsage(0.5, 2)], ["unknown", "0", "0.5 of 2"]);
  }],

  ["names are sorted in natural order, and counts have thousands separators", () => {
    const names = ["a", "a-b", "a.b", "a1", "a2-x", "a02-y", "a9", "a10", "a10b", "a123456789012345678901", "aa", "b"];
    assert.deepEqual(sortedBy([...names].reverse(), (name) => name), names);
    assert.deepEqual([0, 12, 999, 1_000, 10_000, 1_234_567].map(whole), ["0", "12", "999", "1,000", "10,000", "1,234,567"]);
  }],
  ["a sentence sums up all apps", () => {
    assert.equal(sumUpApps([app("/a"), app("/b", { status: "failing", running: 0 })]), "2 apps, 2 of 4 instances running. One app is failing.");
    assert.equal(sumUpApps([app("/a"), app("/b", { status: "finished", running: 0 })]), "2 apps, all 2 instances running.");
    assert.deepEqual([{}, { cpus: 1.5 }, { cpus: 2, mem: 4096 * MB }].map(amountsText), ["", "1.5 CPU", "2 CPU, 4 GB"]);
    assert.equal(sumUpApps([app("/a", { instances: 0, running: 0, status: "suspended" })]), "1 app, none running.");
  }],

  ["links to other masters keep the kind of name and port", () => {
    const master = (hostname: string, ip: string, port = 5050, marathon_port = 8080): Master => ({ hostname, ip, port, marathon_port });
    const [m1, m2] = [master("m1", "10.0.0.1"), master("m2", "10.0.0.2")];
    const cases: [string, Master, string | null][] = [
      ["https://m1:8080", m2, "https://m2:8080/ui/x?y"],
      ["http://10.0.0.1:5050", m2, "http://10.0.0.2:5050/ui/x?y"],
      ["http://10.0.0.1:8080", master("m6", "fd00::6"), "http://[fd00::6]:8080/ui/x?y"],
      /* A second master of the same host has no Marathon port, in three spellings. */
      ["http://localhost:8080", master("m1", "10.0.0.1", 5054, 0), "http://localhost:5054/ui/x?y"],
      ["http://m1:8080", master("m1", "10.0.0.1", 5054, 5054), "http://m1:5054/ui/x?y"],
      ["http://m1:8080", master("m1", "10.0.0.1", 5054, 8080), "http://m1:5054/ui/x?y"],
      ["https://proxy", m2, "https://m2:8080/ui/x?y"],
      ["http://m1:8080", master("user@elsewhere/", "10.0.0.3"), null],
    ];
    for (const [here, other, want] of cases) assert.equal(addressOn(other, [m1, other], new URL(here), "/ui/x?y"), want, here);
    assert.equal(servingMaster([m1, m2], new URL("http://m2:8080")), m2);
    assert.equal(servingMaster([m1, m2], new URL("http://alias:8080")), undefined);
  }],

  ["a stored variable has its own name and rules", () => {
    assert.deepEqual(["shop/_deployed/A", "shop/_variables/A", "shop/A"].map(secretTitle), ["variable A", "variable A", "secret shop/A"]);
    assert.deepEqual([[97], [], [97, 0], [255]].map((bytes) => variableProblem(new Uint8Array(bytes)) === ""), [true, false, false, false]);
  }],

  ["a secret's name and value follow the rules of the command line", () => {
    for (const [text, name] of [["/shop//./db ", "shop/db"], ["../apps", null], ["a?b", null], ["/", null], ["x".repeat(201), null]] as const) assert.equal(secretName(text), name, text);
    const values = [["a\n", "a"], ["a\tb \r\n", "a\tb "], ["\xef\xbb\xbfa", "a"], ["\xff\xfea\0\r\0\n\0", "a"], ["\0a\0\n", "a"], ["\n", ""], ["a"], ["a\n\n"], ["a\nb\n"], ["a\r"], ["\xff\n"], ["a\0b\0"], ["ab\0\n"]];
    for (const [given, stored = given] of values) assert.equal(Buffer.from(trimmedValue(Buffer.from(given, "latin1"))).toString("latin1"), stored, JSON.stringify(given));
  }],

  ["differences name files by their paths, and show the lines and secrets that change", () => {
    const [before, after] = [{ files: [{ path: "conf", text: "a\nb\nc\n" }] }, { files: [{ path: "key", base64: "AAAA" }, { path: "conf", text: "a\nB\nc\n" }] }];
    assert.deepEqual(differences(before, after), [{ member: "files.conf.text", before: "b", after: "B", line: 2 }, { member: "files.key.base64", before: "nothing", after: "new data, 3 B" }]);
    assert.equal(inBrief(differences(before, after)), "It changes the file conf and adds the file key.");
    assert.notDeepEqual(differences({}, { release: {} }), []);
    const pin = (version: string, before: string, after: string) => ({ version, changes: [{ member: "secretVersions.db", before, after }] });
    const versions = [pin("3", "y", "x"), pin("2", "x", "y"), { version: "1" }];
    assert.deepEqual([secretsBack(versions, "3", versions[1]).length, secretsBack(versions, "3", versions[2]).length, secretsBack(versions, "2", versions[2]).length], [1, 0, 1]);
    assert.equal(restored({ instances: 1 }, { instances: 5 }, true).instances, 5);
  }],

  ["reasons name no commands", () => {
    assert.equal(withoutCommands("it is paused, until somebody runs 'muster deployment promote a' or 'muster deployment cancel a'. Why."), "it is paused. Why.");
  }],

  ["members decide, whatever the sentences say", () => {
    const watching = (canaries: boolean, why: string) => canPromote({ id: "d", step: 1, steps: [], phase: "watching", canaries, why });
    assert.deepEqual([watching(true, "other words"), watching(false, "/a: 1 of 1 canaries running")], [true, false]);
    const other = app("/a", { why: "sick; part 2, behind /b", why_lead: "part 2, behind /b", wait_kind: "job", wait_app: "/b" });
    const own = app("/a", { why: "part 2: migrate", why_lead: "part 2: ", wait_kind: "job", wait_app: "/a" });
    assert.deepEqual([ownReason(other), withoutStep(other), withoutStep(own)], ["sick", "sick; waits for /b", "waits for migrate"]);
    const page = (wait_kind: string) => ({ id: "/a", why: "it fails: x", waiting: ["D, slow", "1 more", "a.1, x", "a.2, y"], deployment: { why: "/a: slow", wait_kind }, tasks: [{ why: "x" }, { why: "y" }] }) as AppPage;
    assert.deepEqual([detailsOf(page("instances")), detailsOf(page("launch"))], [["D, slow", "a.2, y"], ["a.2, y"]]);
    assert.deepEqual([splitAtApps("Sick: /a", ["/a"]), splitAtApps("1 app is on /var", ["/a"])], [["Sick: ", "/a", ""], ["1 app is on /var"]]);
    assert.equal(withoutCommands("1 is up, unless you type 'muster deployment promote a'"), "1 is up, until somebody promotes them");
  }],

  ["a deletion names dependent apps and the fate of data", () => {
    const apps = Object.entries({ "/a/web": "/a/db", "/all": "/", "/group": "/a", "/similar": "/a/d", "/sibling": "/ab" }).map(([id, name]) => ({ id, dependencies: [name] }));
    assert.deepEqual(dependentsOf("/a/db", apps), ["/a/web", "/all", "/group"]);
    assert.deepEqual(dependentsOf("/a", apps), ["/all", "/group", "/similar"]);
    assert.match(fateOf({ keptSeconds: 5400 } as Volume), /kept for 90 minutes/);
    assert.equal(fateOf({ keptSeconds: 0, notKept: "Its agent is old." } as Volume), "Its data is destroyed immediately. Its agent is old.");
    assert.match(fateOf({} as Volume), /it is unknown whether/);
  }],

  ["the reasons of deployments link to jobs and runs", () => {
    const run = "20260101023000aB3de";
    const rows: [string, string[]][] = [
      [`Waits for /web: the job shop.migrate, whose run ${run} is running on h1.`, [`shop.migrate ${run}`]],
      [`The run ${run} of the job shop.migrate has failed.`, [`shop.migrate ${run}`]],
      [`/web: the job a, which starts after another run of b: run ${run} has not started`, ["a ", `b ${run}`]],
      ["Waits for /web: the job shop.migrate.", ["shop.migrate "]],
      ["The job a cannot start. The job scheduler is still loading its jobs.", ["a "]],
    ];
    for (const [text, links] of rows) {
      const pieces = splitAtRuns(text);
      assert.deepEqual(pieces.filter((p) => p.job).map((p) => `${p.job} ${p.run ?? ""}`), links);
      assert.equal(pieces.map((p) => p.text).join(""), text);
    }
    assert.equal(ownReason(app("/a", { why: `step 2 of 2: the job a, whose run ${run} has not started`, why_lead: "step 2 of 2: ", wait_kind: "job" })), `waits for the job a, whose run ${run} has not started`);
    assert.equal(jobOfTask("shop_backup.2c4b4a5e-6f1d-8b0c-9d3c-0d6f5a3b7e11"), "shop.backup");
    assert.equal(jobOfTask("shop_backup.2c4b4a5e-6f1d-4b0c-9d3c-0d6f5a3b7e11"), undefined);
  }],

  ["a job needs attention after a failure and while a run waits, but not while it waits for other jobs", () => {
    const rows: [Omit<Parameters<typeof verdictOf>[0], "id">, string, boolean][] = [
      [{ waitsFor: "The job waits for the next success of a." }, "new", false],
      [{ activeRun: { status: "ACTIVE" }, lastRun: { status: "MISSED" } }, "running", true],
      [{ activeRun: { status: "ACTIVE", waitsFor: "The run waits for h1, which is unreachable." } }, "waiting", true],
      [{ lastRun: { status: "FAILED", reason: "Other words.", stoppedByUser: true } }, "stopped", false],
      [{ waitsFor: "Other words.", waitKind: "schedule" }, "waiting", true],
      [{ activeRun: { status: "ACTIVE", waitsFor: "Other words.", waitKind: "start" } }, "starting", false],
      [{ activeRun: { status: "ACTIVE", waitsFor: "Other words.", waitKind: "stop" } }, "stopping", false],
    ];
    for (const [job, state, needsAttention] of rows) {
      const verdict = verdictOf({ id: "a", ...job });
      assert.deepEqual([verdict.state, verdict.needsAttention], [state, needsAttention]);
    }
    assert.equal(zoneTime("2026-03-29T00:30:00+05:45", Date.parse("2026-03-01")), "Sun 29 Mar, 00:30");
  }],

  ["lines are sorted by their times, but never within one stream", () => {
    const [a, b]: Source[] = [{ task: "a", stream: "stdout" }, { task: "b", stream: "stdout" }];
    const at = (second: number) => `2026-01-05T03:00:0${second}.000Z`;
    const { bytes, times } = withoutTimes(Buffer.from(`${"-".repeat(24)} old\n${at(2)} \n${at(1)} clock set back\n${at(4)} h€`));
    assert.deepEqual([Buffer.from(bytes).toString(), times], ["old\n\nclock set back\nh€", ["", at(2), at(1), at(4)]]);
    const rows = withText(withText(withText([], b, "three\nfive\n", [at(3), at(5)]), a, Buffer.from(bytes).toString(), times), a, "lf\n", [at(6)]);
    assert.deepEqual(withText(rows, { ...a, task: "c" }, "older agent\n").map((row) => row.text), ["old", "", "clock set back", "three", "h€lf", "five", "older agent"]);
  }],

  ["a project is as well as its worst app", () => {
    const cases: [Parameters<typeof conditionOf>[0], Partial<MarkedApp>, string][] = [
      ["running", {}, "Running"], ["running", { status: "suspended", holdsOnly: true }, "Running"], ["running", { status: "suspended" }, "Partly running"], [undefined, { status: "unhealthy" }, "Failing"],
      ["running", { status: "waiting", outage: "down" }, "Failing"], ["running", { failingCertificate: "a.example.org" }, "Certificate error"], ["stopped", {}, "Stopping"],
    ];
    for (const [state, other, word] of cases) assert.equal(conditionOf(state, [app("/a/well"), app("/a/other", other)])[1], word);
  }],

  ["a domain takes the protocol of its port, and leaves a public port with its guard", () => {
    const guarded = { port: 1, public: 81, allowFrom: ["10.0.0.0/8"], protocol: "http2" };
    const web = { container: { portMappings: [{ containerPort: 53, protocol: "udp" }, { containerPort: 80 }] }, expose: [{ ...guarded, host: "a.org", https: "redirect" }, { port: 1, host: "a.org", path: "/b" }] };
    assert.deepEqual(portsOf(web).map((port) => entryFor(web, port, "c.org")), [{ host: "c.org", port: 1, protocol: "http2" }]);
    assert.deepEqual(withoutDomain(web, "a.org"), [guarded, web.expose[1]]);
    assert.equal(withoutDomain({ expose: [web.expose[1]] }, "a.org/b"), null);
    assert.throws(() => withoutDomain(web, "label.org"), /Edit the service/);
    const site = { host: "a.org", path: "/b", redirectFrom: ["www.a.org", "old.org"] };
    assert.deepEqual(siteOf({ expose: [guarded, site] }, "old.org/b"), ["a.org/b", "www.a.org/b", "old.org/b"]);
    assert.deepEqual(withoutDomain({ expose: [guarded, site] }, "www.a.org/b"), [guarded, { ...site, redirectFrom: ["old.org"] }]);
    assert.deepEqual(withoutDomain({ expose: [{ host: "a.org", redirectFrom: ["www.a.org"] }] }, "www.a.org"), [{ host: "a.org" }]);
  }],
];
