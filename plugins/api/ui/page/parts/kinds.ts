/* Decides which kinds of cells instances.tsx draws for the instances of an app. */
import type { AppRow } from "../data/types";

/* How many instances are of each kind, in the order of their cells. */
export function kindsOf(app: AppRow): [string, number][] {
  /* Instances that run, but have not passed a health check yet. */
  const settling = app.has_checks && app.status !== "running" ? Math.max(0, app.running - app.healthy - app.unhealthy) : 0;
  const missing = Math.max(0, app.instances - app.running - app.staged);
  return [
    ["good", Math.max(0, app.running - app.unhealthy - settling)],
    ["bad", app.unhealthy],
    ["busy", settling + app.staged],
    [app.status === "failing" ? "bad" : "none", missing],
  ];
}
