/* The words about jobs and their runs. */
import { withoutCommands } from "./commands";
import { count, duration, whole } from "./format";
import type { BriefJob, BriefRun, Run } from "../data/types";

export const STATES = {
  failed: ["bad", "Failed"],
  missed: ["bad", "Missed"],
  waiting: ["busy", "Waiting"],
  starting: ["busy", "Starting"],
  stopping: ["off", "Stopping"],
  running: ["good", "Running"],
  succeeded: ["good", "Succeeded"],
  stopped: ["off", "Stopped"],
  new: ["off", "Not run yet"],
} as const;

export type State = keyof typeof STATES;

export const isActive = ({ status }: BriefRun): boolean => status === "STARTING" || status === "ACTIVE";

export function runState({ status, waitsFor, waitKind, stoppedByUser }: BriefRun): State {
  if (status === "SUCCESS") return "succeeded";
  if (status === "MISSED") return "missed";
  if (status === "FAILED") return stoppedByUser ? "stopped" : "failed";
  if (!waitsFor) return status === "ACTIVE" ? "running" : "starting";
  return waitKind === "start" ? "starting" : waitKind === "stop" ? "stopping" : "waiting";
}

export const whyOf = (run: BriefRun): string => withoutCommands((isActive(run) ? run.waitsFor : run.reason) ?? "");

export interface Verdict {
  state: State;
  why: string;
  needsAttention: boolean;
}

/* To wait for its dependencies is the normal state of a job. Everything else that a job waits
 * for keeps its schedule from working. A failure needs attention until a later run has ended. */
export function verdictOf({ waitsFor, waitKind, activeRun, lastRun }: BriefJob): Verdict {
  if (waitsFor && waitKind === "schedule") return { state: "waiting", why: waitsFor, needsAttention: true };
  const run = activeRun ?? lastRun;
  if (!run) return { state: "new", why: "", needsAttention: false };
  const state = runState(run);
  if (state === "waiting") return { state, why: whyOf(run), needsAttention: true };
  if (!lastRun || STATES[runState(lastRun)][0] !== "bad") return { state, why: "", needsAttention: false };
  return { state, why: (activeRun ? `The last run ${lastRun.status === "MISSED" ? "was missed" : "failed"}. ` : "") + whyOf(lastRun), needsAttention: true };
}

export function sumUpJobs(verdicts: Verdict[]): string {
  const running = verdicts.filter((v) => v.state === "running").length;
  const urgent = verdicts.filter((v) => v.needsAttention).length;
  return `${count(verdicts.length, "job")}, ${running === 0 ? "none" : whole(running)} running.${urgent === 0 ? "" : ` ${count(urgent, "needs", "need")} attention.`}`;
}

const CAUSES: Record<string, string> = { hand: "Manual", schedule: "Schedule", dependencies: "Dependencies", release: "Release" };
export const causeOf = ({ cause }: Run): string => CAUSES[cause] ?? cause;

/* From the creation of an ended run to its end, so with its waiting and all attempts. */
export function tookText({ status, createdAt, finishedAt }: BriefRun): string {
  if (status === "MISSED" || !createdAt || !finishedAt) return "";
  const ms = Date.parse(finishedAt) - Date.parse(createdAt);
  return ms < 1_000 ? "< 1 s" : duration(ms);
}

const DAYS = "Sun Mon Tue Wed Thu Fri Sat".split(" ");
const MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(" ");

/* "Mon 28 Dec, 02:30" for a time whose UTC fields are those of a clock on the wall. The year is
 * added if the time is not within the months around `now`. */
function wallText(at: Date, now: number, hasSeconds: boolean): string {
  const year = Math.abs(at.getTime() - now) > 180 * 86_400_000 ? ` ${at.getUTCFullYear()}` : "";
  return `${DAYS[at.getUTCDay()]} ${at.getUTCDate()} ${MONTHS[at.getUTCMonth()]}${year}, ${at.toISOString().slice(11, hasSeconds ? 19 : 16)}`;
}

/* The time as it is written, without its offset. So the browser need not know the job's zone. */
export const zoneTime = (iso: string, now = Date.now()): string => wallText(new Date(`${iso.slice(0, 19)}Z`), now, false);

export function viewerTime(iso: string, hasSeconds = false): string {
  const at = new Date(iso);
  return wallText(new Date(at.getTime() - at.getTimezoneOffset() * 60_000), Date.now(), hasSeconds);
}

/* A request with this id can be repeated, and starts only one run. */
export const newRunId = (): string =>
  new Date().toISOString().replace(/\D/g, "").slice(0, 14) + Array.from(crypto.getRandomValues(new Uint8Array(5)), (n) => (n % 36).toString(36)).join("");

/* As plug_job_of_task(): the UUID of a run's task has the version 8. */
export const jobOfTask = (id: string): string | undefined => /^([a-z0-9_-]+)(?:\.\w{19})?\.[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}$/.exec(id)?.[1].replace(/_/g, ".");
