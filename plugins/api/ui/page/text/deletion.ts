/* What a deletion affects besides tasks, in words. cli/commands/deletion.c tells the
 * same facts in a terminal. */
import type { Definition, Volume } from "../data/types";
import { count } from "./format";

/* "/shop/db" is within "/shop/db", "/shop" and "/". */
export const isWithin = (id: string, outer: string): boolean => id === outer || id.startsWith(outer === "/" ? "/" : `${outer}/`);

/* The apps that stay, and depend on the app, pod or group `id`. A dependency on a group
 * stands for everything below that group. */
export function dependentsOf(id: string, apps: Definition[]): string[] {
  const needs = (app: Definition) => ((app.dependencies ?? []) as string[]).some((name) => isWithin(id, name) || isWithin(name, id));
  return apps.filter((app) => !isWithin(app.id ?? "", id) && needs(app)).map((app) => app.id ?? "");
}

interface Defined {
  persistent?: object;
  external?: { name?: string };
}

/* An app has its volumes in `container`, and a pod has them itself. */
export const definedVolumes = (app: Definition): Defined[] => ((app.container ?? app) as { volumes?: Defined[] }).volumes ?? [];

const UNITS: [number, string][] = [[86_400, "day"], [3_600, "hour"], [60, "minute"]];

export function fateOf({ keptSeconds, notKept }: Volume): string {
  if (keptSeconds === undefined) return "Its host is unreachable, so it is unknown whether the data will be kept.";
  if (keptSeconds === 0) return `Its data is destroyed immediately. ${notKept ?? ""}`.trim();
  const [seconds, unit] = UNITS.find(([n]) => keptSeconds % n === 0) ?? [1, "second"];
  return `Its data is kept for ${count(keptSeconds / seconds, unit)}, unless disk space runs low.`;
}
