/* Says before a change that more instances do not share their volumes. cli/volumes/scaling.c
 * says the same in a terminal. */
import type { Definition } from "../data/types";
import { term, titleOf } from "../text/compose";
import { definedVolumes } from "../text/deletion";
import { hasRole } from "../text/domains";
import { Notice } from "./basics";

/* The first instance has nobody to share with. */
export const isMore = (before: number, after: number): boolean => after > Math.max(before, 1);
const hasOwnVolumes = (app: Definition): boolean => Array.isArray(definedVolumes(app)) && definedVolumes(app).some((v) => v?.persistent);
/* Instances with a role copy their data to each other, and clients reach only the holder. */
export const keepsDataApart = (app: Definition): boolean => hasOwnVolumes(app) && !hasRole(app);

const instancesOf = (app: Definition): number => Number(((app.scaling ?? app) as { instances?: unknown }).instances ?? 1);
export const splitsData = (before: Definition, after: Definition): boolean => keepsDataApart(after) && isMore(instancesOf(before), instancesOf(after));

/* With `isUnsure`, the page could not read which apps have volumes. */
export function SplitWarning({ ids, isUnsure = false }: { ids: string[]; isUnsure?: boolean }) {
  if (ids.length === 0) return null;
  return (
    <Notice tone="bad" title={`Scaling up ${isUnsure ? term("an app with volumes") : ids.map((id) => titleOf(id)).join(", ")} creates new, empty volumes.`}>
      <p>Instances share no data, and clients may reach any of them. An instance that was scaled down earlier reuses its previous volumes.</p>
    </Notice>
  );
}
