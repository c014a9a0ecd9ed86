/* All projects. Without the extension `projects`, these are the groups of the apps. */
import { useState } from "react";
import { PROJECTS, useAnswer } from "../../data/store";
import type { SomeProject } from "../../data/partial";
import type { ProjectList } from "../../data/types";
import { Age, Empty, Loading, Notice, Status } from "../../parts/basics";
import { useAppsWithCertificates } from "../../parts/certificates";
import { useDialog } from "../../parts/dialog";
import { HowToDeploy } from "../../parts/instructions";
import { For } from "../../parts/role";
import { Link, toProject } from "../../router";
import { count, groupOf } from "../../text/format";
import { sortedBy } from "../../text/order";
import { conditionOf, isService, nameIn } from "../../text/projects";
import { OutcomeMark } from "./Releases";

const FIRST_CARDS = 60;
const NAMED = 8;

export function Projects() {
  const { data, error } = useAnswer<ProjectList>(PROJECTS);
  const { apps, error: ofApps } = useAppsWithCertificates();
  const [isLong, setLong] = useState(false);
  const { dialog, open, close } = useDialog();
  if (apps === undefined && ofApps) return <Notice tone="bad" title="Could not load the projects."><p>{ofApps.message}</p></Notice>;
  if (apps === undefined || (data ?? error) === undefined) return <Loading />;
  const groups = () => [...new Set(apps.map((app) => groupOf(app.id)))].filter((id) => id !== "/").map((id): SomeProject => ({ id, state: "running" }));
  const projects = sortedBy(data?.projects.filter((project) => !project.previewParent) ?? groups(), ({ id }) => id);
  return (
    <>
      <div className="top">
        <div><h1>Projects</h1></div>
        <span className="grow" />
        <For least="deployer"><button type="button" className="first" onClick={() => open(<HowToDeploy onClose={close} />)}>Deploy a Compose file</button></For>
      </div>
      {projects.length === 0 && <Empty title="No projects yet"><p>A project is a Compose file or a group of apps, with its jobs, secrets and volumes.</p></Empty>}
      <div className="masters">
        {projects.slice(0, isLong ? undefined : FIRST_CARDS).map(({ id, state, release }) => {
          const own = apps.filter((app) => app.id.startsWith(`${id}/`) && isService(app));
          const [tone, word] = conditionOf(state, own);
          return (
            <Link key={id} to={toProject(id)} className="card host project">
              <div className="over"><b className="grow">{id.slice(1)}</b><Status tone={tone}>{word}</Status></div>
              <div className="why cut">{count(own.length, "service")}{own.length > 0 && `: ${own.slice(0, NAMED).map((app) => nameIn(id, app.id)).join(", ")}${own.length > NAMED ? ", …" : ""}`}</div>
              {release && <div className="why beside"><span className="grow">Release {release.number}, <Age at={release.at} suffix=" ago" /></span>{release.outcome !== "succeeded" && <OutcomeMark release={release} />}</div>}
            </Link>
          );
        })}
      </div>
      {!isLong && projects.length > FIRST_CARDS && <button type="button" className="quiet" onClick={() => setLong(true)}>Show all {count(projects.length, "project")}</button>}
      {dialog}
    </>
  );
}
