/* The versions of an app or a pod. An older leader knows only their times. */
import { inUrl, type Target, versionsUrl, versionUrl } from "./changes";
import { ask } from "./http";
import { readOnce, useAnswer } from "./store";
import type { SomeVersion, SomeVersions } from "./partial";
import type { Definition, VersionList, WayBack } from "./types";

export function useVersions(app: Target | null): SomeVersions {
  const { data, error } = useAnswer<VersionList>(app && `/muster/versions${inUrl(app.id)}`);
  const { data: older } = useAnswer<{ versions: string[] } | string[]>(app !== null && error?.status === 404 ? versionsUrl(app) : null);
  /* For a pod, the answer is a plain array and not an object. */
  const times = Array.isArray(older) ? older : older?.versions ?? [];
  return data ?? { versions: times.map((version) => ({ version })) };
}

/* The answer depends on the app's present version. An older leader keeps nothing. */
export async function readWayBack(app: Target, to: SomeVersion): Promise<WayBack> {
  if (to.number !== undefined) {
    const answer = await ask(`/muster/versions${inUrl(app.id)}?version=${encodeURIComponent(to.version)}`);
    const { versions } = (await answer.json()) as VersionList;
    if (versions[0].way_back) return versions[0].way_back;
  }
  return { definition: await readOnce<Definition>(versionUrl(app, to.version)), changes: [], kept: [], warnings: [] };
}
