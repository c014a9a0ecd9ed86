/* Reads volumes, also from an older leader, which lists them only with their app. */
import { definedVolumes, dependentsOf, isWithin } from "../text/deletion";
import { inUrl } from "./changes";
import { ask, Failed } from "./http";
import type { AppPage, Definition, Volume, VolumeList } from "./types";

export const VOLUMES = "/muster/volumes";
/* `id` is an app, a pod or a group. */
export const volumesUrl = (id: string): string => `${VOLUMES}?app=${encodeURIComponent(id)}`;

/* The volumes of an app, for a leader without VOLUMES. In the app's own list, "kept" means
 * that the app was scaled down. */
export const olderVolumes = (app: AppPage): Volume[] =>
  (app.volumes ?? []).map((v) => ({ ...v, app: app.id, state: v.state === "kept" ? "idle" : v.state, keptSeconds: 0, notKept: "The leader's version of Muster cannot keep deleted volumes." }));

export interface Consequences {
  volumes: Volume[];
  /* Pairs of an app and the name of its volume. */
  externals: [string, string][];
  dependents: string[];
}

const read = async <T>(path: string): Promise<T> => (await ask(path)).json() as Promise<T>;

async function readPersistent(id: string, owners: Definition[]): Promise<Volume[]> {
  try {
    return (await read<VolumeList>(volumesUrl(id))).volumes.filter((v) => !["kept", "releasing", "unknown"].includes(v.state));
  } catch (error) {
    if (!(error instanceof Failed) || error.status !== 404) throw error;
    return (await Promise.all(owners.map((app) => read<AppPage>(`/muster/apps${inUrl(app.id ?? "")}`)))).flatMap(olderVolumes);
  }
}

/* What the deletion of an app, a pod or a group would affect. */
export async function readConsequences(id: string): Promise<Consequences> {
  const { apps } = await read<{ apps: Definition[] }>("/v2/apps");
  const pods = await read<Definition[]>("/v2/pods").catch((error: unknown) => {
    /* The oldest leaders have no pods. */
    if (error instanceof Failed && error.status === 404) return [];
    throw error;
  });
  const deleted = [...apps, ...pods].filter((app) => isWithin(app.id ?? "", id));
  const owners = deleted.filter((app) => definedVolumes(app).some((v) => v.persistent));
  return {
    volumes: owners.length === 0 ? [] : await readPersistent(id, owners),
    externals: deleted.flatMap((app) => definedVolumes(app).flatMap((v): [string, string][] => (v.external ? [[app.id ?? "", v.external.name ?? ""]] : []))),
    dependents: dependentsOf(id, apps),
  };
}
