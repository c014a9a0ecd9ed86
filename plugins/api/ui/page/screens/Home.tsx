/* The first screen: the projects, unless the cluster has only apps outside of projects. */
import { useEffect, useState } from "react";
import { APPS } from "../data/apps";
import { PROJECTS, useAnswer } from "../data/store";
import type { AppList, ProjectList } from "../data/types";
import { Loading } from "../parts/basics";
import { go } from "../router";
import { listedProjects } from "../text/projects";
import { Apps } from "./apps/Apps";

export function Home() {
  /* The choice is final, so that a new project does not take the screen away from its reader. */
  const [showsApps, setShowsApps] = useState(false);
  const { data, error } = useAnswer<ProjectList>(showsApps ? null : PROJECTS);
  const list = useAnswer<AppList>(APPS);
  const showsProjects = data !== undefined && (listedProjects(data).length > 0 || list.data?.apps.length === 0);
  if (!showsApps && !showsProjects && (data ?? error) !== undefined && (list.data ?? list.error) !== undefined) setShowsApps(true);
  useEffect(() => {
    if (showsProjects) go("/projects", true);
  }, [showsProjects]);
  return showsApps ? <Apps /> : <Loading />;
}
