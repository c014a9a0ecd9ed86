/* Which apps the list shows, and in which order. All settings come from the query of the
 * page's address. */
import type { AppRow } from "../../data/types";
import { titleOf } from "../../text/compose";
import { type Domain, hasDomain } from "../../text/domains";
import { groupOf, nameOf } from "../../text/format";
import { sortedBy } from "../../text/order";
import { statusWord } from "../../text/sentences";

export interface Filter {
  text: string;
  status: string;
  health: string;
  /* "team: payments" */
  label: string;
  group: string;
  sort: string;
}

export function filterOf(query: URLSearchParams): Filter {
  const get = (name: string) => query.get(name) ?? "";
  return { text: get("q"), status: get("status"), health: get("health"), label: get("label"), group: get("group"), sort: get("sort") };
}

export function healthOf(app: AppRow): string {
  if (app.unhealthy > 0) return "unhealthy";
  return app.running > 0 && app.healthy >= app.running ? "healthy" : "unknown";
}

export const labelText = (key: string, value: string): string => (value === "" ? key : `${key}: ${value}`);

/* The translation of a Compose file adds labels that its user has not written. */
export const labelsOf = (app: AppRow): [string, string][] => Object.entries(app.labels ?? {}).filter(([key]) => app.compose_name === undefined || !key.startsWith("MUSTER_"));

function hasLabel(app: AppRow, wanted: string): boolean {
  return labelsOf(app).some(([key, value]) => labelText(key, value) === wanted);
}

/* Every word must occur in the app's id, image, command, status, container names, labels or domains. */
function matches(app: AppRow, words: string[], domains: Domain[]): boolean {
  if (words.length === 0) return true;
  const labels = labelsOf(app).flat();
  const text = [app.id, titleOf(app.id), app.image, app.cmd, statusWord(app.status, app.compose_name !== undefined), app.symptom, ...(app.containers ?? []), ...labels].join(" ").toLowerCase();
  return words.every((word) => text.includes(word) || hasDomain(domains, word));
}

export function isShown(app: AppRow, f: Filter, words: string[], domains: Domain[] = []): boolean {
  return (
    (f.status === "" || app.status === f.status) &&
    (f.health === "" || healthOf(app) === f.health) &&
    (f.label === "" || hasLabel(app, f.label)) &&
    matches(app, words, domains)
  );
}

export const wordsOf = (text: string): string[] => text.toLowerCase().split(/\s+/).filter((w) => w !== "");

const URGENCY = ["failing", "unhealthy", "waiting", "deploying", "running", "finished", "suspended"];
const ORDERS: Record<string, (a: AppRow, b: AppRow) => number> = {
  status: (a, b) => URGENCY.indexOf(a.status) - URGENCY.indexOf(b.status),
  instances: (a, b) => b.instances - a.instances,
  cpu: (a, b) => (b.cpus_used ?? -1) - (a.cpus_used ?? -1),
  memory: (a, b) => (b.mem_used ?? -1) - (a.mem_used ?? -1),
  changed: (a, b) => (b.changed ?? b.version).localeCompare(a.changed ?? a.version),
};

export type Line = { group: string; apps: AppRow[]; isClosed: boolean } | { app: AppRow; isInGroup: boolean };

/* Sorted by name, the list is a tree of groups. In another order, it is flat. */
export function linesOf(apps: AppRow[], sort: string, closed: ReadonlySet<string>): Line[] {
  const order = ORDERS[sort];
  if (order !== undefined) {
    /* sort() is stable, so apps that compare equal stay sorted by id. */
    return sortedBy(apps, (app) => app.id).sort(order).map((app) => ({ app, isInGroup: false }));
  }
  const groups = new Map<string, AppRow[]>();
  for (const app of apps) {
    const group = groupOf(app.id);
    const inside = groups.get(group);
    if (inside === undefined) groups.set(group, [app]);
    else inside.push(app);
  }
  return [...groups.keys()].sort().flatMap((group): Line[] => {
    const inside = sortedBy(groups.get(group) ?? [], (app) => nameOf(app.id));
    const rows = inside.map((app) => ({ app, isInGroup: group !== "/" }));
    const isClosed = closed.has(group);
    return group === "/" ? rows : [{ group, apps: inside, isClosed }, ...(isClosed ? [] : rows)];
  });
}
