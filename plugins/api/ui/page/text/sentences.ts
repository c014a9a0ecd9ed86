/* Sentences that sum up what a screen shows. */
import type { SomeDeployment, SomeWait } from "../data/partial";
import type { Amounts, AppPage, AppRow, CheckResult } from "../data/types";
import { withoutCommands } from "./commands";
import { isHolder, term, terms, titleOf } from "./compose";
import { count, nameOf, number, sentence, size, whole } from "./format";
import { lacksSubject } from "./wording";

const NUMBERS = ["no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve"];
const inWords = (n: number) => NUMBERS[n] ?? whole(n);
export const capital = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

const COMPOSE_STATUSES: Record<string, string> = { suspended: "stopped", finished: "exited" };
export const statusWord = (status: string, isOfCompose: boolean): string => capital((isOfCompose && COMPOSE_STATUSES[status]) || status);

const TROUBLES: [string, string, string][] = [
  ["failing", "is failing", "are failing"],
  ["unhealthy", "is unhealthy", "are unhealthy"],
  ["waiting", "is waiting", "are waiting"],
];

/* "6 apps, 17 of 20 instances running. One app is waiting, one is failing." */
export function sumUpApps(apps: AppRow[]): string {
  const wanted = apps.reduce((sum, app) => sum + (app.status === "finished" ? 0 : app.instances), 0);
  const running = apps.reduce((sum, app) => sum + Math.min(app.running, app.instances), 0);
  const run = running === wanted ? (wanted === 1 ? "1 instance running" : `all ${count(wanted, "instance")} running`) : `${whole(running)} of ${count(wanted, "instance")} running`;
  const troubles = TROUBLES.flatMap(([status, one, many]) => {
    const n = apps.filter((app) => app.status === status).length;
    return n === 0 ? [] : [{ n, verb: n === 1 ? one : many }];
  });
  const words = troubles.map(({ n, verb }, at) => `${inWords(n)}${at === 0 ? term(n === 1 ? " app" : " apps") : ""} ${verb}`).join(", ");
  const first = wanted === 0 ? `${count(apps.length, term("app"))}, none running.` : `${count(apps.length, term("app"))}, ${run}.`;
  return words === "" ? first : `${first} ${capital(words)}.`;
}

const VERBS: Record<string, string> = {
  start: "Start",
  stop: "Stop",
  scale: "Scale",
  restart: "Replace the instances of",
  StartApplication: "Start",
  StopApplication: "Stop",
  ScaleApplication: "Scale",
  RestartApplication: "Replace the instances of",
  StartPod: "Start",
  StopPod: "Stop",
  ScalePod: "Scale",
  RestartPod: "Replace the instances of",
};
const NAMES = 6;

export const verbOf = (action: string): string => VERBS[action] ?? action;
const someOf = (names: string[]) => names.slice(0, NAMES).join(", ") + (names.length > NAMES ? ` and ${whole(names.length - NAMES)} more` : "");

/* "Start cart, clock. Scale shop." A step can have thousands of apps, so only the first
 * few apps are named. */
export function stepText(actions: { action: string; app: string }[]): string {
  const names = new Map<string, string[]>();
  for (const { action, app } of actions) {
    const verb = verbOf(action);
    const apps = names.get(verb);
    if (apps === undefined) names.set(verb, [nameOf(app)]);
    else apps.push(nameOf(app));
  }
  return [...names].map(([verb, apps]) => `${verb} ${someOf(apps)}`).join(". ");
}

const appsWith = ({ steps }: SomeDeployment, verb: string) => new Set(steps.flatMap((s) => s.actions).filter((a) => verbOf(a.action) === verb).map((a) => a.app));

/* The names of the deployment's apps except `id`, or "". */
export const othersIn = ({ steps }: SomeDeployment, id: string): string => someOf([...new Set(steps.flatMap((s) => s.actions).map((a) => a.app))].filter((app) => app !== id && !isHolder(app)).map((app) => titleOf(app)));

/* The steps as users think of them, each with its number in the deployment. Marathon's plan
 * first "starts" a new app without instances, and then scales it. That is shown as one step. */
export function stepsOf(deployment: SomeDeployment): { number: number; text: string }[] {
  const [fresh, scaled] = [appsWith(deployment, "Start"), appsWith(deployment, "Scale")];
  return deployment.steps.flatMap(({ actions }, n) => {
    const shown = actions.filter((a) => !isHolder(a.app) && (verbOf(a.action) !== "Start" || !scaled.has(a.app))).map((a) => (fresh.has(a.app) ? { ...a, action: "start" } : a));
    return shown.length === 0 ? [] : [{ number: n + 1, text: stepText(shown) }];
  });
}

/* `why` of an app or a deployment without commands. The server names an awaited job without a verb. */
export function whyText(of: SomeWait, id?: string): string {
  const { wait_kind: kind, wait_app: app, why_lead: lead } = of;
  const why = withoutCommands(of.why ?? "");
  const before = lead ?? `${app}: `;
  return kind === "job" && (id === undefined || (app ?? id) === id) ? why.replace(before, `${before}waits for `) : why;
}

/* The numbers of the server's steps do not fit those of stepsOf(). */
export function withoutStep(app: AppRow): string {
  const { wait_app: other, why_lead: lead = "" } = app;
  return whyText(app, app.id).replace(lead, lead !== "" && (other ?? app.id) !== app.id ? `waits for ${other}` : "");
}

/* Further reasons why the instances and the deployment wait. The main reason is left out, and so are missing offers. */
export function detailsOf({ id, why, deployment, tasks, waiting = [] }: AppPage): string[] {
  const ofDeployment = deployment && deployment.wait_kind !== "launch" ? deployment.why?.replace(`${id}: `, "") : undefined;
  const untold = [ofDeployment, ...tasks.map((t) => t.why)].filter((reason) => reason && !why?.includes(reason));
  return waiting.filter((text) => untold.some((reason) => text.endsWith(reason ?? ""))).slice(0, 5).map(withoutCommands);
}

/* What a rollback of the deployment does. New apps have no version to return to. */
export function rollBackText(deployment: SomeDeployment): { text: string; deletes: boolean } {
  const fresh = [...appsWith(deployment, "Start")];
  if (fresh.length === 0) return { text: term("Every app that this deployment changes returns to its previous version."), deletes: false };
  const hasOthers = deployment.steps.some((s) => s.actions.some((a) => !fresh.includes(a.app)));
  const text = `This deployment creates ${someOf(fresh.map((app) => titleOf(app)))}, so the rollback deletes ${term(fresh.length === 1 ? "that app" : "these apps")}.`;
  return { text: hasOthers ? terms`${text} The other apps return to their previous versions.` : text, deletes: true };
}

export function problemText({ path, text }: { path: string; text: string }): string {
  const member = path.slice(1).replace(/\//g, ".").replace(/\((\d+)\)/g, "[$1]");
  if (member === "") return sentence(text);
  return sentence(lacksSubject(text) ? `"${member}" ${text}` : `"${member}" is not valid: ${text}`);
}

/* What a dialog calls the fields that it changes. */
const FIELDS: [RegExp, string][] = [
  [/^\/expose\(\d+\)\/port|^\/container\/portMappings/, "The port"],
  [/^\/expose/, "The domain"],
  [/^\/env\b/, "The environment variable"],
  [/^\/container\/docker\/image/, "The image"],
  [/^\/instances/, "The number of instances"],
  [/^\/backup/, "The backup"],
];

/* A dialog shows no JSON, so its user cannot look up a path such as expose[2].host. */
export function dialogProblemText(problem: { path: string; text: string }): string {
  const field = FIELDS.find(([path]) => path.test(problem.path))?.[1];
  return field === undefined ? problemText(problem) : sentence(`${field}${lacksSubject(problem.text) ? "" : " is not valid:"} ${problem.text}`);
}

/* Cut a text of the cluster's status at the ids of apps. The ids are the parts with an odd index. */
export function splitAtApps(text: string, ids: string[] = []): string[] {
  const parts = text.split(/(\/[a-z0-9](?:[a-z0-9./-]*[a-z0-9])?)/);
  return parts.every((part, n) => n % 2 === 0 || ids.includes(part)) ? parts : [text];
}

/* Return why the app itself is not ready, without the words about the step of its
 * deployment. Returns "" if the app only waits for other apps. */
export function ownReason(app: AppRow): string {
  const { why_lead: lead } = app;
  return lead ? whyText(app, app.id).replace(`; ${lead}`, "").replace(lead, "") : whyText(app, app.id);
}

/* What is known about the past of a check. While a check keeps passing, its agent sends no new reports, so last_success is out of date. For this reason,
 * last_success is shown only for a check that does not pass now. */
export function historyOf(check: CheckResult): { words: string; at?: string; suffix: string } {
  if (check.good !== true) return { words: "last passed", at: check.last_success, suffix: " ago" };
  const { first_success: first, last_failure: failure } = check;
  return failure !== undefined && (first === undefined || failure > first) ? { words: "last failed", at: failure, suffix: " ago" } : { words: "passing for", at: first, suffix: "" };
}

/* Return a text such as "1.5 CPU, 4 GB", or "" if both amounts are 0. */
export function amountsText({ cpus = 0, mem = 0 }: Amounts): string {
  return [cpus > 0 ? `${number(cpus)} CPU` : "", mem > 0 ? size(mem) : ""].filter((t) => t !== "").join(", ");
}
