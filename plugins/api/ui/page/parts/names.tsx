/* Apps and jobs have the names from their Compose file. The screens of a project and of its services leave out the project's prefix. */
import { createContext, Fragment, useContext } from "react";
import type { ProjectPage } from "../data/types";
import { Link, toApp, toJob } from "../router";
import { whole } from "../text/format";
import { withServiceNames } from "../text/projects";

/* The project whose screen, or whose service's screen, is shown. */
export const ShownProject = createContext<ProjectPage | undefined>(undefined);

/* The result gives an id, or the ids in a text, their names. */
export function useServiceNames(): (text: string) => string {
  const project = useContext(ShownProject);
  return (text) => withServiceNames(project, text);
}

export const Named = ({ text }: { text: string }) => <>{useServiceNames()(text)}</>;

const NAMED = 6;

/* The id of an app begins with a slash, and that of a job does not. */
export function UserLinks({ ids }: { ids: string[] }) {
  return (
    <>
      {ids.slice(0, NAMED).map((id, n) => <Fragment key={id}>{n > 0 && ", "}{!id.startsWith("/") && "the job "}<Link className="out" to={id.startsWith("/") ? toApp(id) : toJob(id)}><Named text={id} /></Link></Fragment>)}
      {ids.length > NAMED && ` and ${whole(ids.length - NAMED)} more`}
    </>
  );
}
