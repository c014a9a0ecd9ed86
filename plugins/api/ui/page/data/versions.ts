/* The versions of an app or a pod. */
import { inUrl, type Target, versionUrl } from "./changes";
import { ask } from "./http";
import { readOnce, useAnswer } from "./store";
import type { SomeVersion, SomeVersions } from "./partial";
import type { Definition, VersionList, WayBack } from "./types";

export function useVersions(app: Target | null): SomeVersions {
  const { data } = useAnswer<VersionList>(app && `/muster/versions${inUrl(app.id)}`);
  return data ?? { versions: [] };
}

/* The answer depends on the app's present version. */
export async function readWayBack(app: Target, to: SomeVersion): Promise<WayBack> {
  if (to.number !== undefined) {
    const answer = await ask(`/muster/versions${inUrl(app.id)}?version=${encodeURIComponent(to.version)}`);
    const { versions } = (await answer.json()) as VersionList;
    if (versions[0].way_back) return versions[0].way_back;
  }
  return { definition: await readOnce<Definition>(versionUrl(app, to.version)), changes: [], kept: [], warnings: [] };
}
