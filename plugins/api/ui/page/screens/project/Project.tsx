/* The screen of one project. Only its releases and orders need the extension `projects`. */
import type { ReactNode } from "react";
import { JOBS } from "../../data/jobs";
import { useRole } from "../../data/people";
import { projectUrl, type Order } from "../../data/projects";
import { useAnswer, useBrisk } from "../../data/store";
import type { BriefJobList, ProjectPage, VolumeList } from "../../data/types";
import { volumesUrl } from "../../data/volumes";
import { Edits } from "../../parts/applied";
import { Card, Empty, Loading, Notice, Status } from "../../parts/basics";
import { Certificates, useAppsWithCertificates } from "../../parts/certificates";
import { useDialog } from "../../parts/dialog";
import { HistoryCard } from "../../parts/history";
import { HowToDeploy } from "../../parts/instructions";
import { Menu } from "../../parts/menu";
import { Named, ShownProject } from "../../parts/names";
import { VolumeTable } from "../../parts/volumes";
import { useIsOneColumn } from "../../parts/window";
import { go, Link, toProject, usePlace } from "../../router";
import { pathOfJob, speaksCompose } from "../../text/compose";
import { isWithin } from "../../text/deletion";
import { sentence } from "../../text/format";
import { sortedBy } from "../../text/order";
import { conditionOf, isService } from "../../text/projects";
import { AlertsCard } from "../alerts/Alerts";
import { LastFailure } from "../app/Failures";
import { GroupActions } from "../apps/GroupActions";
import { BackupsCard } from "../backups/Backups";
import { Approvals } from "./Approvals";
import { Domains } from "./Domains";
import { Logs, ServiceTerminal } from "./Logs";
import { MaintenanceNotice } from "./Maintenance";
import { OrderDialog } from "./orders";
import { PreviewNotice } from "./Preview";
import { Ahead, Reason, Releases, Unready } from "./Releases";
import { ProjectJobs, Services } from "./Services";
import { Environment, ProjectSecrets } from "./Settings";
import { Variables } from "./Variables";

const TABS = [["", "Overview"], ["logs", "Logs"], ["variables", "Variables"], ["settings", "Settings"], ["history", "History"]];
/* Each service costs a request, and a group can have thousands. */
const MOST_SERVICES = 50;
const MOST_FAILURES = 3;

const toList = (id: string) => `/apps?group=${encodeURIComponent(id)}`;

function Data({ id }: { id: string }) {
  const volumes = useAnswer<VolumeList>(volumesUrl(id)).data?.volumes ?? [];
  return <>{volumes.length > 0 && <VolumeTable volumes={volumes} group={id} />}<BackupsCard id={id} volumes={volumes} /></>;
}

function Buttons({ project: { state, apps }, onOrder, onAdd }: { project: ProjectPage; onOrder: (order: Order) => void; onAdd: () => void }) {
  const more = [
    ...(state === "running" ? [{ text: "Restart", act: () => onOrder({ action: "restart" }) }] : []),
    { text: "Add a service", act: onAdd },
    { text: "Delete the project", isGrave: true, act: () => onOrder({ action: "delete" }) },
  ];
  return (
    <>
      {(state !== "running" || apps.some((app) => app.stopped)) && <button type="button" className="first" onClick={() => onOrder({ action: "start" })}>Start</button>}
      {state === "running" && <button type="button" onClick={() => onOrder({ action: "stop" })}>Stop</button>}
      <Menu label="More actions" items={more}>More</Menu>
    </>
  );
}

function Notices({ project: { state, why, problem, release, apps } }: { project: ProjectPage }) {
  const isOpen = release?.outcome === "running" || release?.outcome === "paused";
  const follow = isOpen && <Link className="button" to="/deployments">Show the deployment</Link>;
  return (
    <>
      {(state === "removing" || why) && <Notice title={state === "removing" ? "The project is being deleted." : "The project is waiting."}>{why && <p><Named text={sentence(why)} /></p>}</Notice>}
      {problem && <Notice tone="bad" title="The last change to the project is incomplete."><p><Named text={sentence(problem)} /></p></Notice>}
      {release?.outcome === "running" && <Notice title={`Release ${release.number} is being deployed.`} action={follow} />}
      {release && ["failed", "paused", "interrupted"].includes(release.outcome) && (
        <Notice tone="bad" title={`Release ${release.number} ${release.outcome === "interrupted" ? "was interrupted" : "has failed"}${release.rolledBack ? ", and was rolled back" : ""}.`} action={follow}>
          <Reason release={release} />
          <Ahead release={release} />
          <Unready release={release} />
          {release.unready?.filter((app) => app.startsWith("/")).slice(0, MOST_FAILURES).map((app) => <LastFailure key={app} id={app} />)}
        </Notice>
      )}
      <Edits apps={apps} />
    </>
  );
}

export function Project({ id }: { id: string }) {
  const { query } = usePlace();
  const { data: project, error } = useAnswer<ProjectPage>(`${projectUrl(id)}?releases=true`);
  const list = useAppsWithCertificates();
  const allJobs = useAnswer<BriefJobList>(project?.jobs?.length || error ? `${JOBS}?brief=true` : null).data?.jobs;
  const mayChange = useRole("deployer", id) && project?.mayChange !== false;
  const { dialog, open, close } = useDialog();
  const isOneColumn = useIsOneColumn();
  useBrisk(project?.state === "removing" || project?.release?.outcome === "running");
  if (list.apps === undefined && list.error) return <Notice tone="bad" title="Could not load the project."><p>{list.error.message}</p></Notice>;
  if (list.apps === undefined || (project ?? error) === undefined) return <Loading />;

  const apps = sortedBy(list.apps.filter((app) => app.id.startsWith(`${id}/`)), (app) => app.id);
  const jobs = allJobs?.filter((job) => !job.internal && isWithin(pathOfJob(job.id), id)) ?? [];
  if (project === undefined && apps.length + jobs.length === 0) {
    return (
      <>
        <Empty title={`There is no project ${id.slice(1)}`}><p>Somebody may have deleted it, or you do not have permission to view it. <Link to="/projects">Show all projects</Link>.</p></Empty>
        <div className="stack"><Data id={id} /><HistoryCard of={{ app: id }} limit={8} /></div>
      </>
    );
  }
  const allServices = apps.filter(isService);
  const services = allServices.slice(0, MOST_SERVICES);
  const [tone, word] = conditionOf(project?.state, apps);
  const onOrder = project && mayChange ? (order: Order) => open(<OrderDialog id={id} order={order} onClose={close} />) : undefined;
  const add = () => (speaksCompose() ? open(<HowToDeploy project={id} addsService onClose={close} />) : go(`/create?id=${encodeURIComponent(`${id}/`)}`));
  const common = { id, project, mayChange };
  const releases = project ? <Releases project={project} onOrder={onOrder} /> : (
    <Card title="Releases">
      <p className="muted">{error?.status === 404 ? <>This cluster cannot roll back, stop or start a whole project, because its leader lacks the extension <code>projects</code>.</> : error?.message} Each service has its own versions.</p>
    </Card>
  );
  const screens = new Map<string, ReactNode>([
    ["", (
      <div className="two">
        <div className="stack">
          <Domains id={id} apps={services} mayChange={mayChange} />
          {isOneColumn && releases}
          <Certificates app={id} />
          <Services {...common} apps={services} onOrder={onOrder} />
          <ProjectJobs {...common} jobs={jobs} />
          <Data id={id} />
        </div>
        {!isOneColumn && releases}
      </div>
    )],
    ["logs", <Logs id={id} apps={services.map((app) => app.id)} jobs={jobs.map((job) => job.id)} />],
    ["terminal", services.some((app) => app.id === query.get("of")) && <ServiceTerminal app={query.get("of") ?? ""} />],
    ["variables", mayChange && project?.compose !== false && <Variables id={id} />],
    ["settings", mayChange && <div className="halves"><Environment id={id} apps={services} /><div className="stack"><ProjectSecrets id={id} /><AlertsCard group={id} /><Approvals id={id} /></div></div>],
    ["history", <HistoryCard of={{ app: id }} limit={25} />],
  ]);
  const wanted = query.get("tab") ?? "";
  const tab = screens.get(wanted) ? wanted : "";
  return (
    <ShownProject.Provider value={project}>
      <div className="top">
        <div>
          <nav className="crumbs" aria-label="Breadcrumb"><Link to="/projects">Projects</Link></nav>
          <h1>{id.slice(1)} <Status tone={tone}>{word}</Status>{project?.preview && <> <span className="label preview">Preview</span></>}</h1>
        </div>
        <span className="grow" />
        <div className="actions">
          {mayChange ? <button type="button" onClick={() => open(<HowToDeploy project={id} onClose={close} />)}>Deploy</button> : <span className="muted">You do not have permission to change this project.</span>}
          {project && onOrder && project.state !== "removing" && <Buttons project={project} onOrder={onOrder} onAdd={add} />}
          {project === undefined && mayChange && <GroupActions group={id} apps={apps} />}
        </div>
      </div>
      <nav className="parts" aria-label="Project">
        {TABS.map(([name, text]) => screens.get(name) && <Link key={name} to={toProject(id, name)} aria-current={name === tab ? "page" : undefined}>{text}</Link>)}
      </nav>
      {project?.maintenance && <MaintenanceNotice id={project.id} maintenance={project.maintenance} />}
      {project?.preview && tab === "" && <PreviewNotice preview={project.preview} />}
      {project && ["", "variables", "settings"].includes(tab) && <Notices project={project} />}
      {allServices.length > services.length && <Notice tone="off" title={`Showing the first ${MOST_SERVICES} services.`} action={<Link className="button" to={toList(id)}>Show all {allServices.length}</Link>} />}
      {screens.get(tab)}
      {dialog}
    </ShownProject.Provider>
  );
}
