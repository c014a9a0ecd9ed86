/* Requests to the master that serves this page. Every failure is thrown as an object of
 * the class Failed, whose message says what to do. */

import { withoutForce } from "../text/commands";
import { isCommandFault, isPatternFault } from "../text/wording";
import { FROM_PAGE, takeFirst } from "./first";
import { inRoot } from "./root";
import { signedIn } from "./session";

export interface Problem {
  /* Such as "/container/docker/image" or "/healthChecks(0)/path"; "/" is the whole object. */
  path: string;
  text: string;
}

export class Failed extends Error {
  constructor(
    /* 0: no answer came. */
    readonly status: number,
    message: string,
    readonly problems: Problem[] = [],
    /* The deployments that lock the app, with status 409. */
    readonly deployments: string[] = [],
    /* Names the guard that has refused the change. */
    readonly code?: string,
  ) {
    super(message);
  }
}

interface ErrorBody {
  message?: unknown;
  details?: unknown;
  code?: string;
  deployments?: { id?: string }[];
}

function problemsOf(details: unknown): Problem[] {
  if (!Array.isArray(details)) {
    return typeof details === "string" ? [{ path: "/", text: details }] : [];
  }
  return details.flatMap((one: { path?: string; errors?: string[] }) =>
    (one.errors ?? []).map((text) => ({ path: one.path ?? "/", text: readable(text, one.path ?? "/") })),
  );
}

/* Marathon's API reports invalid values with these codes. The page shows words
 * instead. */
const CODES: Record<string, string> = {
  "error.path.missing": "is missing",
  "error.expected.jsnumber": "must be a number",
  "error.expected.jsstring": "must be a string",
  "error.expected.jsboolean": "must be true or false",
  "error.expected.jsarray": "must be a list",
  "error.expected.jsobject": "must be an object",
  "error.expected.int": "must be a whole number",
  "error.minLength": "is too short",
  "error.pattern": "has a character that is not allowed",
  "error.min": "is too small",
  "error.max": "is too large",
  "error.unknown.enum.literal": "is not one of the allowed values",
};

/* Return a clearer text for a code or for one of two common mistakes. The server cannot
 * change its messages for these mistakes, because scripts match Marathon's wording. */
export function readable(text: string, path: string): string {
  if (path === "/id" && isPatternFault(text)) return "Use lower-case letters, digits and hyphens. Use a slash to put the app in a group.";
  if (isCommandFault(text)) return "An app needs an image or a command.";
  return CODES[text] ?? withoutForce(text);
}

async function failureOf(answer: Response): Promise<Failed> {
  const text = await answer.text().catch(() => "");
  try {
    const body = JSON.parse(text) as ErrorBody;
    const locks = (body.deployments ?? []).flatMap((d) => (d.id === undefined ? [] : [d.id]));
    const message = typeof body.message === "string" ? withoutForce(body.message) : `The server responded with status ${answer.status}.`;
    return new Failed(answer.status, message, problemsOf(body.details), locks, body.code);
  } catch {
    return new Failed(answer.status, text.trim().slice(0, 300) || `The server responded with status ${answer.status}.`);
  }
}

/* Like fetch(), but throws a Failed if the status is not 2xx. */
export async function askOnce(path: string, init: RequestInit = {}, timeoutMs = 20_000): Promise<Response> {
  const first = takeFirst(path);
  const stop = first?.stop ?? new AbortController();
  const timer = setTimeout(() => stop.abort(), timeoutMs);
  let answer: Response;
  try {
    answer = await (first?.answer ?? fetch(inRoot(path), { ...init, headers: { ...FROM_PAGE, ...init.headers }, signal: stop.signal }));
  } catch {
    /* Only a caller that repeats the request may promise a retry. */
    const mayHaveArrived = stop.signal.aborted && init.method !== undefined;
    throw new Failed(0, mayHaveArrived ? "The master did not respond in time, but may have made the change. Check that before you try again." : "The master is not responding. Try again.");
  } finally {
    clearTimeout(timer);
  }
  if (!answer.ok) {
    throw await failureOf(answer);
  }
  return answer;
}

/* A POST that needs no session. */
export async function postOnce<T>(path: string, body: unknown): Promise<T> {
  return (await askOnce(path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) })).json() as Promise<T>;
}

/* Like askOnce(), but after a 401, wait until the user has signed in and then repeat the
 * request. */
export async function ask(path: string, init: RequestInit = {}, timeoutMs?: number): Promise<Response> {
  for (;;) {
    try {
      return await askOnce(path, init, timeoutMs);
    } catch (error) {
      const isUnknown = error instanceof Failed && error.status === 401;
      if (!isUnknown || !(await signedIn(init.method !== undefined))) throw error;
    }
  }
}

/* onWarnings gets the texts of the answer's Warning headers. */
export async function send<T>(method: string, path: string, body?: unknown, onWarnings?: (texts: string[]) => void): Promise<T> {
  const answer = await ask(path, {
    method,
    headers: { "Content-Type": "application/json", Accept: "application/json" },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  const text = await answer.text();
  /* The browser joins the headers with commas. A text has no quotation marks. */
  onWarnings?.((answer.headers.get("Warning") ?? "").split('"').filter((_, n) => n % 2 === 1));
  return (text === "" ? {} : JSON.parse(text)) as T;
}
