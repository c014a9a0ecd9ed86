/* A cache of the master's answers, shared by all components that show them. A component
 * calls useAnswer(path) and is drawn again when the answer changes. */
import { useCallback, useEffect, useState, useSyncExternalStore } from "react";
import { withAutomaticRetry } from "../text/wording";
import { ALERTS } from "./alerts";
import { APPS, areCalm, changesUrl, withChanges } from "./apps";
import { keepFresh, type Outcome, readAgain } from "./feed";
import { STATS, TIMELINE, withStart } from "./history";
import { ask, Failed } from "./http";
import { JOBS } from "./jobs";
import { ME } from "./session";
import { Shared } from "./shared";
import type { AppList } from "./types";

export interface Answer<T> {
  data?: T;
  /* The last attempt failed. data may still hold the previous answer. */
  error?: Failed;
}

interface Entry {
  answer: Answer<unknown>;
  text: string;
  /* The first request, if it began before a component needed the answer. */
  early?: Promise<Outcome>;
  listeners: Set<() => void>;
  stop?: () => void;
  forget?: number;
}

/* An answer stays in the cache this long after the last component has stopped showing it.
 * So the browser's "back" button shows the previous screen at once. */
const KEEP_MS = 60_000;
export const SERVICES = "/muster/services";
export const NETWORK = "/muster/network";
export const BACKUPS = "/muster/backups";
export const CERTIFICATES = "/muster/certificates";
export const APPROVALS = "/muster/approvals";
export const PROJECTS = "/muster/projects";
const NOTHING: Answer<never> = {};
const entries = new Map<string, Entry>();

export const useShared = <T,>(shared: Shared<T>): T => useSyncExternalStore(shared.subscribe, shared.get);

/* ---- the connection as a whole ---- */

/* The time at which the master stopped answering, or 0 while it answers. */
const lostSince = new Shared(0);
export const useLostSince = (): number => useShared(lostSince);

/* The page's own master gives no answer at all, not even that no master leads. */
const isSilent = new Shared(false);
export const useIsSilent = (): boolean => useShared(isSilent);

function noteConnection(failure?: Failed): void {
  const isLost = failure !== undefined && isAway(failure);
  isSilent.set(failure?.status === 0);
  if (isLost !== lostSince.get() > 0) lostSince.set(isLost ? Date.now() : 0);
}

/* A missing answer or a status from 502 to 504 means that no master leads at this
 * moment. */
function isAway(error: Failed): boolean {
  return error.status === 0 || (error.status >= 502 && error.status <= 504);
}

/* ---- answers ---- */

function publish(e: Entry, answer: Answer<unknown>): void {
  e.answer = answer;
  e.listeners.forEach((tell) => tell());
}

async function readData(path: string, e: Entry): Promise<unknown> {
  if (path === APPS) {
    const before = e.answer.data;
    const answer = await ask(changesUrl(before as AppList | undefined));
    return withChanges(before as AppList | undefined, (await answer.json()) as AppList);
  }
  const text = await (await ask(path.startsWith(STATS) ? withStart(path) : path)).text();
  /* If the answer has not changed, return the same object, so that nothing is drawn
   * again. Look at it only now, because another request may have replaced it meanwhile. */
  if (text === e.text && e.answer.data !== undefined) return e.answer.data;
  e.text = text;
  return JSON.parse(text) as unknown;
}

/* Return true if the master sends news (see feed.ts) for every important change of this
 * answer. The page can poll such an answer rarely. */
function isCalm(path: string, data: unknown): boolean {
  if (path === CERTIFICATES) return (data as { certificates: { state: string }[] }).certificates.every(({ state }) => ["valid", "impossible", "unused"].includes(state));
  return path === APPS ? areCalm(data as AppList) : path === "/muster/status" ? !(data as { outages?: number }).outages : path === ME;
}

async function read(path: string, e: Entry): Promise<Outcome> {
  try {
    const data = await readData(path, e);
    noteConnection();
    if (data !== e.answer.data || e.answer.error !== undefined) publish(e, { data });
    return isCalm(path, data) ? "calm" : "moving";
  } catch (error) {
    const failed = error instanceof Failed ? error : new Failed(0, `Invalid response: ${String(error)}`);
    failed.message = withAutomaticRetry(failed.message);
    /* A new leader answers everything else before it has its table of services, its backups, its certificates and its users. */
    if (failed.status === 503 && [SERVICES, NETWORK, BACKUPS, CERTIFICATES, ME, APPROVALS].some((start) => path.startsWith(start))) return "moving";
    /* It also answers before it has loaded the jobs, and while its history is damaged. Their screens say so. */
    if (failed.status === 503 && [JOBS, STATS, TIMELINE, PROJECTS, ALERTS].some((start) => path.startsWith(start))) {
      publish(e, { data: e.answer.data, error: failed });
      return "failed";
    }
    noteConnection(failed);
    /* While the leader changes, the page keeps showing the last answer. */
    if (!isAway(failed) || e.answer.data === undefined) {
      publish(e, { data: failed.status === 404 ? undefined : e.answer.data, error: failed });
    }
    return isAway(failed) ? "failed" : path === CERTIFICATES ? "calm" : "moving";
  }
}

function entryOf(path: string): Entry {
  let e = entries.get(path);
  if (e === undefined) {
    e = { answer: NOTHING, text: "", listeners: new Set() };
    entries.set(path, e);
  }
  return e;
}

/* Read path before a component shows it, so that the component can be drawn with its
 * answer at once. */
export async function readEarly(path: string): Promise<void> {
  const entry = entryOf(path);
  entry.early = read(path, entry);
  await entry.early;
}

function readNext(path: string, e: Entry): Promise<Outcome> {
  const { early } = e;
  e.early = undefined;
  return early ?? read(path, e);
}

function subscribeTo(path: string, tell: () => void): () => void {
  const entry = entryOf(path);
  clearTimeout(entry.forget);
  entry.listeners.add(tell);
  entry.stop ??= keepFresh(path, () => readNext(path, entry));
  return () => {
    entry.listeners.delete(tell);
    if (entry.listeners.size === 0) {
      entry.stop?.();
      entry.stop = undefined;
      entry.forget = window.setTimeout(() => entries.delete(path), KEEP_MS);
    }
  };
}

/* The answer to GET path, kept fresh while a component shows it. If path is null, nothing
 * is requested. */
export function useAnswer<T>(path: string | null): Answer<T> {
  const subscribe = useCallback((tell: () => void) => (path === null ? () => undefined : subscribeTo(path, tell)), [path]);
  const snapshot = () => (path === null ? NOTHING : entries.get(path)?.answer ?? NOTHING);
  return useSyncExternalStore(subscribe, snapshot) as Answer<T>;
}

/* Like useAnswer(), for a list of paths. */
export function useAnswers<T>(paths: string[]): Answer<T>[] {
  const [, redraw] = useState(0);
  const key = JSON.stringify(paths);
  useEffect(() => {
    const stops = (JSON.parse(key) as string[]).map((path) => subscribeTo(path, () => redraw((n) => n + 1)));
    return () => stops.forEach((stop) => stop());
  }, [key]);
  return paths.map((path) => (entries.get(path)?.answer ?? NOTHING) as Answer<T>);
}

const BRISK_MS = 1_500;

/* Poll often while the user waits for something of which no news tells. */
export function useBrisk(isAwaited: boolean): void {
  useEffect(() => {
    if (!isAwaited) return undefined;
    const timer = setInterval(() => document.hidden || readAgain(), BRISK_MS);
    return () => clearInterval(timer);
  }, [isAwaited]);
}

/* Like useAnswer(), but when the path changes, the old answer stays until the new one has come. */
export function useKeptAnswer<T>(path: string): Answer<T> {
  const answer = useAnswer<T>(path);
  const [kept, keep] = useState(answer);
  if (answer !== NOTHING && answer !== kept) keep(answer);
  return answer === NOTHING ? kept : answer;
}

/* ---- answers that never change ---- */

const fixed = new Map<string, Promise<unknown>>();

export function readOnce<T>(path: string): Promise<T> {
  let promise = fixed.get(path) as Promise<T> | undefined;
  if (promise === undefined) {
    promise = ask(path).then((answer) => answer.json() as Promise<T>);
    fixed.set(path, promise);
    promise.catch(() => fixed.delete(path));
  }
  return promise;
}
