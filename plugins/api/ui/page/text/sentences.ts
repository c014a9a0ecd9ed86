/* Sentences that sum up what a screen shows. */
import type { Amounts, AppRow, CheckResult } from "../data/types";
import { count, nameOf, number, size, whole } from "./format";

const NUMBERS = ["no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve"];
const inWords = (n: number) => NUMBERS[n] ?? whole(n);
const capital = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

const TROUBLES: [string, string, string][] = [
  ["failing", "fails", "fail"],
  ["unhealthy", "is unhealthy", "are unhealthy"],
  ["waiting", "waits", "wait"],
];

/* "6 apps, 17 of 20 instances run. One app waits, one fails." */
export function sumUpApps(apps: AppRow[]): string {
  const wanted = apps.reduce((sum, app) => sum + app.instances, 0);
  const running = apps.reduce((sum, app) => sum + Math.min(app.running, app.instances), 0);
  const run = running === wanted ? (wanted === 1 ? "its instance runs" : `all ${count(wanted, "instance")} run`) : `${whole(running)} of ${count(wanted, "instance")} run`;
  const troubles = TROUBLES.flatMap(([status, one, many]) => {
    const n = apps.filter((app) => app.status === status).length;
    return n === 0 ? [] : [{ n, verb: n === 1 ? one : many }];
  });
  const words = troubles.map(({ n, verb }, at) => `${inWords(n)}${at === 0 ? (n === 1 ? " app" : " apps") : ""} ${verb}`).join(", ");
  const first = wanted === 0 ? `${count(apps.length, "app")}, none running.` : `${count(apps.length, "app")}, ${run}.`;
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

/* "Start cart, clock. Scale shop." A step can have thousands of apps, so only the first
 * few apps are named. */
export function stepText(actions: { action: string; app: string }[]): string {
  const names = new Map<string, string[]>();
  for (const { action, app } of actions) {
    const verb = VERBS[action] ?? action;
    const apps = names.get(verb);
    if (apps === undefined) names.set(verb, [nameOf(app)]);
    else apps.push(nameOf(app));
  }
  const more = (n: number) => (n > NAMES ? ` and ${whole(n - NAMES)} more` : "");
  return [...names].map(([verb, apps]) => `${verb} ${apps.slice(0, NAMES).join(", ")}${more(apps.length)}`).join(". ");
}

/* Return why the app itself is not ready, without the words about the step of its
 * deployment. Returns "" if the app only waits for other apps. */
export function ownReason(why: string): string {
  return why.replace(/(^|; )step \d+ of \d+: (waits for \S+$)?/, "");
}

/* What is known about the past of a check. While a check keeps passing, its agent sends no new reports, so last_success is out of date. For this reason,
 * last_success is shown only for a check that does not pass now. */
export function historyOf(check: CheckResult): { words: string; at?: string; suffix: string } {
  if (check.good !== true) return { words: "last passed", at: check.last_success, suffix: " ago" };
  const { first_success: first, last_failure: failure } = check;
  return failure !== undefined && (first === undefined || failure > first) ? { words: "last failed", at: failure, suffix: " ago" } : { words: "has passed for", at: first, suffix: "" };
}

/* Return a text such as "1.5 CPU, 4 GB", or "" if both amounts are 0. */
export function amountsText({ cpus = 0, mem = 0 }: Amounts): string {
  return [cpus > 0 ? `${number(cpus)} CPU` : "", mem > 0 ? size(mem) : ""].filter((t) => t !== "").join(", ");
}
