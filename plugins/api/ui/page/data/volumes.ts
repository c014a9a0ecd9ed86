/* Reads volumes. */
import { definedVolumes, dependentsOf, isWithin } from "../text/deletion";
import { ask } from "./http";
import type { Definition, Volume, VolumeList } from "./types";

export const VOLUMES = "/muster/volumes";
/* `id` is an app, a pod or a group. */
export const volumesUrl = (id: string): string => `${VOLUMES}?app=${encodeURIComponent(id)}`;

export interface Consequences {
  volumes: Volume[];
  /* Pairs of an app and the name of its volume. */
  externals: [string, string][];
  dependents: string[];
}

const read = async <T>(path: string): Promise<T> => (await ask(path)).json() as Promise<T>;

const readPersistent = async (id: string): Promise<Volume[]> =>
  (await read<VolumeList>(volumesUrl(id))).volumes.filter((v) => !["kept", "releasing", "unknown"].includes(v.state));

/* What the deletion of an app, a pod or a group would affect. */
export async function readConsequences(id: string): Promise<Consequences> {
  const { apps } = await read<{ apps: Definition[] }>("/v2/apps");
  const pods = await read<Definition[]>("/v2/pods");
  const deleted = [...apps, ...pods].filter((app) => isWithin(app.id ?? "", id));
  const owners = deleted.filter((app) => definedVolumes(app).some((v) => v.persistent));
  return {
    volumes: owners.length === 0 ? [] : await readPersistent(id),
    externals: deleted.flatMap((app) => definedVolumes(app).flatMap((v): [string, string][] => (v.external ? [[app.id ?? "", v.external.name ?? ""]] : []))),
    dependents: dependentsOf(id, apps),
  };
}
