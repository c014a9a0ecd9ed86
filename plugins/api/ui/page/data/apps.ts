/* The list of apps is long and only a few apps change at a time. So the page asks only
 * for the apps that have changed since the last answer, and merges these apps into its
 * own copy of the list. */
import type { AppList, AppRow } from "./types";

export const APPS = "/muster/apps";

/* The page adds a host name of the app whose certificate fails. */
export type MarkedApp = AppRow & { failingCertificate?: string };

export const changesUrl = (before?: AppList) => `${APPS}?since=${encodeURIComponent(before?.version ?? "")}`;

/* Apply the changes to the list. Returns the same object if nothing has changed, so that
 * nothing is drawn again. */
export function withChanges(before: AppList | undefined, { version, complete, apps, gone = [] }: AppList): AppList {
  if (before === undefined || complete !== false) return { version, apps };
  if (apps.length === 0 && gone.length === 0) return before;
  const changed = new Map(apps.map((app) => [app.id, app]));
  const isGone = new Set(gone);
  const kept = before.apps.filter((app) => !isGone.has(app.id)).map((app) => changed.get(app.id) ?? app);
  const known = new Set(kept.map((app) => app.id));
  return { version, apps: [...kept, ...apps.filter((app) => !known.has(app.id))] };
}

/* Return true if every app is running or suspended. An app with any other status shows a reason, such as "the next one starts in 5 s", and that reason can
 * change without an event. */
export const areCalm = ({ apps }: AppList) => apps.every((app) => app.status === "running" || app.status === "finished" || app.status === "suspended");
