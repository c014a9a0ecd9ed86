/* The screen of one app: its problems, its instances, their output, and its history. */
import { useContext, useEffect, useState } from "react";
import { APPS } from "../../data/apps";
import { inUrl } from "../../data/changes";
import { projectUrl, useProjectOfService } from "../../data/projects";
import { useAnswer, useBrisk } from "../../data/store";
import type { AppList, AppPage, Service, TaskRow, VolumeList } from "../../data/types";
import { useVersions } from "../../data/versions";
import { volumesUrl } from "../../data/volumes";
import { EditsOfApp } from "../../parts/applied";
import { Empty, Loading, Notice } from "../../parts/basics";
import { Certificates, useWithCertificate } from "../../parts/certificates";
import { HistoryCard } from "../../parts/history";
import { AppStatusMark } from "../../parts/instances";
import { Inside } from "../../parts/inside";
import { WithRuns } from "../../parts/jobs";
import { ShownProject } from "../../parts/names";
import { OutageText } from "../../parts/outages";
import { DeploymentButtons, Evidence, FailedInstance, useOutcome } from "../../parts/releases";
import { For } from "../../parts/role";
import { StatsCard } from "../../parts/stats";
import { Steps } from "../../parts/steps";
import { TaskTable } from "../../parts/tasks";
import { VolumeTable } from "../../parts/volumes";
import { useIsOneColumn } from "../../parts/window";
import { go, Link, toProject } from "../../router";
import { isHolder, speaksCompose, term, terms } from "../../text/compose";
import { count, groupOf, nameOf, sentence, shortTask } from "../../text/format";
import { releaseCreating } from "../../text/projects";
import { failureText, phaseText } from "../../text/releases";
import { detailsOf, withoutStep } from "../../text/sentences";
import { BackupsCard } from "../backups/Backups";
import { MaintenanceNotice } from "../project/Maintenance";
import { PreviewNotice } from "../project/Preview";
import { Actions, isSuspended, ServiceActions } from "./actions";
import { Addresses, isServed, ServiceProblems, useServices } from "./Addresses";
import { Facts } from "./Facts";
import { Failures } from "./Failures";
import { ServiceReleases } from "./ServiceReleases";
import { VersionList } from "./Versions";
import { AppWarnings } from "./warnings";

const FIRST_TASKS = 20;

const TITLES: Record<string, string> = {
  waiting: "Not all instances are running.",
  failing: "An instance failed.",
  unhealthy: "An instance is unhealthy.",
  deploying: "A deployment is running.",
};

function Why({ app }: { app: AppPage }) {
  const { deployment, release_failure: failure } = app;
  const phase = deployment ? phaseText(deployment, failure) : undefined;
  const title = TITLES[app.status];
  const traffic = useOutcome(deployment?.id ?? null).data?.traffic?.find((one) => one.app === app.id);
  if (title === undefined) return null;
  const buttons = deployment && <div className="together"><DeploymentButtons deployment={deployment} isDisabled={app.may_change === false} /></div>;
  if (app.outage_why !== undefined) {
    return (
      <Notice tone="bad" title={term("This app is not available.")} action={buttons}>
        <OutageText text={app.outage_why} />
        {app.why && app.volumes === undefined && <p><WithRuns text={sentence(withoutStep(app))} /></p>}
      </Notice>
    );
  }
  if (deployment?.phase === "paused" && failure !== undefined) {
    return <Notice tone="bad" title={phase} action={buttons}><p><WithRuns text={sentence(failure.reason)} /></p><FailedInstance failure={failure} /></Notice>;
  }
  const why = app.why ? sentence(withoutStep(app)) : "";
  /* The reason for a failure is a whole sentence. Other reasons are shown below a fixed
   * title. */
  const isWhole = app.status === "failing" && why !== "" && phase === undefined;
  return (
    <Notice tone={app.status === "failing" || app.status === "unhealthy" ? "bad" : "busy"} title={isWhole ? <WithRuns text={why} /> : phase ?? title} action={buttons}>
      {!isWhole && why !== "" && <p><WithRuns text={why} /></p>}
      {detailsOf(app).map((text) => <p key={text}><WithRuns text={sentence(text)} /></p>)}
      {traffic && <Evidence traffic={traffic} />}
    </Notice>
  );
}

/* It stays until the next change, because the app does not run what its owner has asked for. */
function FailedRelease({ app: { release_failure: failure, deployment } }: { app: AppPage }) {
  const release = releaseCreating(useContext(ShownProject)?.releases ?? [], failure?.app ?? "", failure?.version);
  return failure === undefined || deployment?.phase === "paused" ? null : (
    <Notice tone="bad" title={failureText(failure, deployment, release?.number)}><p><WithRuns text={sentence(failure.reason)} /></p><FailedInstance failure={failure} /></Notice>
  );
}

const NEXT_OF_SERVICE: Record<string, string> = { finished: "It exited with status 0. Start it to run it again.", suspended: "Its data is kept until you start it again." };
const NEXT: Record<string, string> = {
  finished: "It exited with status 0. Restart it to run it again.",
  suspended: "Scale it up to start it again.",
  failing: "The next instance starts automatically after a delay. The failures below say what went wrong.",
};

function Instances({ app, service }: { app: AppPage; service?: Service }) {
  const [isLong, setLong] = useState(false);
  const { versions } = useVersions(app);
  const releases = useContext(ShownProject)?.releases;
  const tasks = isLong ? app.tasks : app.tasks.slice(0, FIRST_TASKS);
  if (app.holdsOnly === true) {
    return <div className="card"><Empty title="This app only provides volumes"><p>It runs no tasks. Other apps mount its shared volumes.</p></Empty></div>;
  }
  if (app.retired === true && app.tasks.length === 0) {
    return <div className="card"><Empty title="This service was removed"><p>Its volumes are kept. To run it again, add it to the Compose file and deploy.</p></Empty></div>;
  }
  if (app.tasks.length === 0) {
    const status = app.status_now ?? app.status;
    const awaitsJob = app.wait_kind === "job" && (app.wait_app ?? app.id) === app.id;
    return (
      <div className="card">
        <Empty title={isSuspended(app) ? (speaksCompose() ? "This service is stopped" : "This app is suspended") : "No instance is running"}>
          <p>{(speaksCompose() ? NEXT_OF_SERVICE[status] : undefined) ?? (status === "suspended" && app.definition.everyHost === true ? "Resume it to start it on every matching host." : NEXT[status]) ?? `The first one appears here as soon as ${awaitsJob ? "the jobs of its release have succeeded" : "a host has enough capacity"}.`}</p>
        </Empty>
      </div>
    );
  }
  return (
    <div className="card">
      <TaskTable tasks={tasks} shows="host" versions={versions} releases={releases} traffic={isServed(service) ? service?.instances : undefined} />
      {tasks.length < app.tasks.length && <button type="button" className="quiet more" onClick={() => setLong(true)}>Show all {app.tasks.length.toLocaleString("en")}</button>}
      {isLong && app.task_count > app.tasks.length && <p className="muted pad">{count(app.task_count - app.tasks.length, "more instance")} not shown.</p>}
    </div>
  );
}

/* The volumes of the app, and the kept data of earlier apps with its id. `app` is missing if
 * the app was deleted. */
function Volumes({ id, app }: { id: string; app?: AppPage }) {
  const { data } = useAnswer<VolumeList>(volumesUrl(id));
  const volumes = data?.volumes.filter((v) => v.app === id) ?? [];
  return volumes.length === 0 ? null : <><VolumeTable volumes={volumes} without="app" />{app?.containers === undefined && <BackupsCard id={id} volumes={volumes} />}</>;
}

/* The instance whose files or shell are most likely wanted: the newest unhealthy instance, else
 * the newest running instance, else the newest of all. */
function mostInteresting(tasks: TaskRow[]): TaskRow | undefined {
  const since = (t: TaskRow) => t.started ?? t.staged ?? "";
  const newest = [...tasks].sort((a, b) => since(b).localeCompare(since(a)));
  return newest.find((t) => t.healthy === false) ?? newest.find((t) => t.state === "running") ?? newest[0];
}

/* Each instance costs two requests for every look at its output. */
const MOST_TOGETHER = 10;

function Live({ tasks }: { tasks: TaskRow[] }) {
  /* "" stands for all instances, and so does an instance that has left the list. */
  const [chosen, setChosen] = useState("");
  const one = tasks.find((t) => t.id === chosen);
  const task = one ?? mostInteresting(tasks);
  if (task === undefined) return null;
  return (
    <section>
      <div className="over">
        <h2>Inspect</h2>
        <select className="chip" aria-label="Instance" value={one?.id ?? ""} onChange={(e) => setChosen(e.target.value)}>
          <option value="">{tasks.length > MOST_TOGETHER ? `The first ${MOST_TOGETHER} instances` : "All instances"}</option>
          {tasks.slice(0, 200).map((t) => <option key={t.id} value={t.id}>{shortTask(t.id)}</option>)}
        </select>
      </div>
      {/* Files and a terminal belong to one instance, so their tabs choose one. */}
      <Inside task={task} together={one ? undefined : tasks.slice(0, MOST_TOGETHER)} onTab={(tab) => tab !== "output" && setChosen(task.id)} />
    </section>
  );
}

export function Crumbs({ id }: { id: string }) {
  const parts = groupOf(id).split("/").filter((part) => part !== "");
  const project = useContext(ShownProject);
  if (project) return <nav className="crumbs" aria-label="Breadcrumb"><Link to="/projects">Projects</Link> / <Link to={toProject(project.id)}>{project.id.slice(1)}</Link></nav>;
  return (
    <nav className="crumbs" aria-label="Groups">
      <Link to="/apps">Apps</Link>
      {parts.map((part, n) => (
        <span key={part + String(n)}> / <Link to={toProject(`/${parts.slice(0, n + 1).join("/")}`)}>{part}</Link></span>
      ))}
    </nav>
  );
}

/* If no app has the id, go to the project that has it. Returns true until it is known that none has. */
function useProjectInstead(id: string, isMissing: boolean): boolean {
  const project = useAnswer(isMissing ? projectUrl(id) : null);
  const list = useAnswer<AppList>(isMissing ? APPS : null);
  const isProject = project.data !== undefined || list.data?.apps.some((app) => app.id.startsWith(`${id}/`)) === true;
  useEffect(() => {
    if (isProject) go(toProject(id), true);
  }, [id, isProject]);
  return isMissing && (isProject || [project, list].some(({ data, error }) => (data ?? error) === undefined));
}

export function App({ id }: { id: string }) {
  const { data: app, error } = useAnswer<AppPage>(`/muster/apps${inUrl(id)}`);
  const { services, gateways } = useServices(id, app);
  const marked = useWithCertificate(app);
  const mayBeProject = useProjectInstead(id, error?.status === 404);
  const { project, isAwaited } = useProjectOfService(app);
  const isOneColumn = useIsOneColumn();
  /* No news says that canaries are up or that their watch has ended, and the user waits for that. */
  useBrisk(app?.deployment?.phase === "canaries" || app?.deployment?.phase === "watching");
  /* The project's screen shows its shared volumes. */
  const isOnlyVolumes = isHolder(id) && app !== undefined;
  useEffect(() => {
    if (isOnlyVolumes) go(toProject(groupOf(id)), true);
  }, [id, isOnlyVolumes]);
  if (app === undefined) {
    if (error === undefined || mayBeProject) return <Loading />;
    return error.status === 404 ? (
      <>
        <Empty title={terms`There is no app ${id}`}>
          <p>Somebody may have deleted it. <Link to="/apps">{term("Show all apps")}</Link>{!speaksCompose() && <For least="deployer" group={id}> or <Link to={`/create?id=${encodeURIComponent(id)}`}>create it</Link></For>}.</p>
        </Empty>
        <div className="stack">
          <Volumes id={id} />
          <HistoryCard of={{ app: id }} limit={8} />
        </div>
      </>
    ) : (
      <Notice tone="bad" title={term("Could not load the app.")}><p>{error.message}</p></Notice>
    );
  }
  if (isAwaited || isOnlyVolumes) return <Loading />;
  const releases = project && <ServiceReleases app={app} project={project} />;
  return (
    <ShownProject.Provider value={project}>
      <div className="top">
        <div>
          <Crumbs id={id} />
          <h1>{nameOf(id)} <AppStatusMark app={marked ?? app} /></h1>
        </div>
        <span className="grow" />
        {project ? <ServiceActions app={app} project={project} /> : <Actions app={app} />}
      </div>
      {project?.maintenance && <MaintenanceNotice id={project.id} maintenance={project.maintenance} />}
      {project?.preview && <PreviewNotice preview={project.preview} />}
      <Why app={app} />
      <FailedRelease app={app} />
      <AppWarnings app={app} />
      <EditsOfApp id={id} />
      <ServiceProblems services={services} />
      <div className="two">
        <div className="stack">
          <Addresses services={services} gateways={gateways} />
          {app.definition.expose !== undefined && <Certificates app={id} />}
          <Instances app={app} service={services[0]} />
          {isOneColumn && releases}
          {app.fields?.map(({ name, text }) => text !== undefined && <section key={name} className="card pad owned"><h2>{name.charAt(0).toUpperCase() + name.slice(1)}</h2><p>{text}</p></section>)}
          {app.volumes !== undefined && <Volumes id={id} app={app} />}
          {/* Old failures of an app that runs again must not push its output down. */}
          {app.status === "failing" && <Failures failures={app.failures ?? []} isOpen={app.release_failure === undefined} />}
          <StatsCard of={{ app: id }} />
          <Live tasks={app.tasks} />
          {app.status !== "failing" && <Failures failures={app.failures ?? []} isOpen={false} />}
          <HistoryCard of={{ app: id }} limit={8} />
        </div>
        <div className="stack">
          {app.deployment && <section className="card pad"><h2>Deployment</h2><Steps deployment={app.deployment} /></section>}
          <Facts app={app} />
          {project === undefined && <section className="card pad"><h2>Versions</h2><VersionList app={app} /></section>}
          {!isOneColumn && releases}
        </div>
      </div>
    </ShownProject.Provider>
  );
}
