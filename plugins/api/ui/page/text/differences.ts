/* Says in words how two versions of an app differ. */
import type { Definition } from "../data/types";

/* Members that are not compared: the id, the version, the current state of the app, and
 * members that the server derives from others. */
const IGNORED = new Set(["version", "versionInfo", "id", "deployments", "tasks", "tasksStaged", "tasksRunning", "tasksHealthy", "tasksUnhealthy", "lastTaskFailure", "ports", "uris"]);

type Json = unknown;
const isObject = (value: Json): value is Record<string, Json> => typeof value === "object" && value !== null && !Array.isArray(value);
const isEmpty = (value: Json) => value === undefined || value === null || value === "" || (typeof value === "object" && Object.keys(value).length === 0);

const UNITS: Record<string, string> = { mem: " MB", disk: " MB" };

function show(value: Json): string {
  if (isEmpty(value)) return "nothing";
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return text.length > 70 ? `${text.slice(0, 67)}…` : text;
}

export interface Difference {
  /* "container.docker.image" */
  member: string;
  before: string;
  after: string;
}

/* Turn a pod's list of containers into an object whose keys are the containers' names. Then compare() shows only the containers that differ. */
function byName(value: Json): Json {
  const hasNames = Array.isArray(value) && value.length > 0 && value.every((one) => isObject(one) && typeof one.name === "string" && isObject(one.resources));
  return hasNames ? Object.fromEntries((value as { name: string }[]).map(({ name, ...rest }) => [name, rest])) : value;
}

function compare(one: Json, other: Json, member: string, out: Difference[]): void {
  const [before, after] = [byName(one), byName(other)];
  if (JSON.stringify(before) === JSON.stringify(after) || (isEmpty(before) && isEmpty(after))) return;
  if (isObject(before ?? {}) && isObject(after ?? {}) && !(isEmpty(before) && isEmpty(after))) {
    const a = (before ?? {}) as Record<string, Json>;
    const b = (after ?? {}) as Record<string, Json>;
    new Set([...Object.keys(a), ...Object.keys(b)]).forEach((key) => compare(a[key], b[key], member === "" ? key : `${member}.${key}`, out));
    return;
  }
  const unit = (value: Json) => (typeof value === "number" ? UNITS[member] ?? "" : "");
  out.push({ member, before: show(before) + unit(before), after: show(after) + unit(after) });
}

export function differences(before: Definition, after: Definition): Difference[] {
  const known = (d: Definition) => Object.fromEntries(Object.entries(d).filter(([key]) => !IGNORED.has(key)));
  const out: Difference[] = [];
  compare(known(before), known(after), "", out);
  return out;
}

const SHORT: Record<string, string> = { "container.docker.image": "image", mem: "memory", cmd: "command" };

/* "image cart:5.2.0, instances 4": enough to recognise a version in a list. */
export function inBrief(changes: Difference[]): string {
  const words = changes.slice(0, 2).map((d) => `${SHORT[d.member] ?? d.member} ${d.after}`);
  const more = changes.length - words.length;
  return words.join(", ") + (more > 0 ? ` and ${more} more` : "");
}
