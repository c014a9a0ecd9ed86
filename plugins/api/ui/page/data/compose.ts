/* Finds out which apps and jobs come from Compose files, and which words a screen uses. */
import { useEffect, useMemo, useState } from "react";
import { learnCompose, pathOfJob, pathOfTask } from "../text/compose";
import { APPS } from "./apps";
import { JOBS } from "./jobs";
import { useAnswer } from "./store";
import type { AppList, AppRow, BriefJobList } from "./types";

/* The app, job or group that the screen at `path` is about. */
function subjectOf(path: string): string | undefined {
  const [, kind, ...rest] = path.split("/");
  if (rest.length === 0) return kind === "create" ? "/" : undefined;
  const tail = rest.join("/");
  return new Map([["apps", `/${tail}`], ["projects", `/${tail}`], ["edit", "/"], ["jobs", pathOfJob(tail)], ["tasks", pathOfTask(tail)], ["frameworks", "/"]]).get(kind);
}

const parentOf = (id: string) => id.slice(0, id.lastIndexOf("/"));
const isOfCompose = (app: AppRow) => app.compose_name !== undefined;

/* The caller is drawn again when a name or the choice of words changes, and so are all screens below it.
 * A screen about the whole cluster has Compose's words if the user sees no other apps. */
export function useCompose(path: string): void {
  const apps = useAnswer<AppList>(APPS).data?.apps;
  const services = useMemo(() => apps?.filter(isOfCompose) ?? [], [apps]);
  /* A cluster of Marathon's apps is spared this request. */
  const jobs = useAnswer<BriefJobList>(services.length > 0 || apps?.length === 0 || /^\/(jobs|projects\/)/.test(path) ? `${JOBS}?brief=true` : null).data?.jobs;
  const present = useMemo(() => [
    ...services.map((app): [string, string] => [app.id, app.compose_name ?? ""]),
    ...(jobs ?? []).flatMap((job): [string, string][] => (job.composeName === undefined ? [] : [[pathOfJob(job.id), job.composeName]])),
  ], [services, jobs]);
  /* The history still names a service after its deletion. */
  const [earlier, remember] = useState<[string, string][]>([]);
  const names = useMemo(() => {
    const others = new Set(earlier.length === 0 ? [] : apps?.filter((app) => !isOfCompose(app)).map((app) => app.id));
    return new Map([...earlier.filter(([id]) => !others.has(id)), ...present]);
  }, [apps, earlier, present]);
  useEffect(() => {
    if (names.size > earlier.length) remember([...names]);
  }, [names, earlier]);
  const subject = subjectOf(path);
  const isOnlyCompose = names.size > 0 && services.length === apps?.length;
  const isProject = (group: string) => present.some(([id]) => parentOf(id) === group);
  /* A link may lead to a service that its project does not have. */
  const isMissing = (id: string) => path.startsWith("/apps/") && isProject(parentOf(id)) && !apps?.some((app) => app.id === id);
  learnCompose(names, subject === undefined ? isOnlyCompose : names.has(subject) || isProject(subject) || isMissing(subject));
}
