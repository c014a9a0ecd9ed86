/* All projects. Without the extension `projects`, these are the groups of the apps. */
import { useState } from "react";
import { useDomains } from "../../data/domains";
import { PROJECTS, useAnswer } from "../../data/store";
import type { SomeProject } from "../../data/partial";
import type { AppRow, ProjectList } from "../../data/types";
import { Age, Empty, Loading, Notice, Status } from "../../parts/basics";
import { FailingCertificates, useAppsWithCertificates } from "../../parts/certificates";
import { useDialog } from "../../parts/dialog";
import { DeployCommands, HowToDeploy } from "../../parts/instructions";
import { Attention, Outages } from "../../parts/outages";
import { OutcomeMark } from "../../parts/releases";
import { For } from "../../parts/role";
import { Link, toProject } from "../../router";
import type { Domain } from "../../text/domains";
import { count, groupOf, webAddress } from "../../text/format";
import { sortedBy } from "../../text/order";
import { conditionOf, isService, listedProjects, nameIn } from "../../text/projects";
import { sumUpApps } from "../../text/sentences";
import { Expiry } from "./Preview";

const FIRST_CARDS = 60;
const NAMED = 8;
const NAMED_DOMAINS = 3;

function DomainLinks({ domains }: { domains: Domain[] }) {
  const distinct = [...new Map(domains.map(({ text, url }) => [text, webAddress(url ?? "")]))];
  return distinct.length === 0 ? null : (
    <ul className="domains" aria-label="Domains">
      {distinct.slice(0, NAMED_DOMAINS).map(([text, link]) => <li key={text}>{link === null ? <code>{text}</code> : <a className="port" href={link} target="_blank" rel="noreferrer">{text}</a>}</li>)}
      {distinct.length > NAMED_DOMAINS && <li className="why">and {distinct.length - NAMED_DOMAINS} more</li>}
    </ul>
  );
}

function ProjectCard({ project: { id, state, release, preview, maintenance }, services, domains }: { project: SomeProject; services: AppRow[]; domains: Domain[] }) {
  const [tone, word] = conditionOf(state, services);
  const names = services.slice(0, NAMED).map((app) => nameIn(id, app.id)).join(", ");
  return (
    <article className="card host project" aria-label={id.slice(1)}>
      <Link to={toProject(id)} className="over"><b className="grow">{id.slice(1)}</b> <Status tone={tone}>{word}</Status></Link>
      <DomainLinks domains={domains} />
      <div className="why cut">{count(services.length, "service")}{services.length > 0 && `: ${names}${services.length > NAMED ? ", …" : ""}`}</div>
      {release && <div className="why beside"><span className="grow">Release {release.number}, <Age at={release.at} suffix=" ago" /></span>{release.outcome !== "succeeded" && <OutcomeMark release={release} />}</div>}
      {release?.subject && <div className="why cut">{release.subject}</div>}
      {maintenance && <div className="why"><Status tone="busy">Maintenance mode</Status></div>}
      {preview && <div className="why expiry"><span className="label preview">Preview</span> <Expiry preview={preview} /></div>}
    </article>
  );
}

export function Projects() {
  const { data, error } = useAnswer<ProjectList>(PROJECTS);
  const { apps, error: ofApps } = useAppsWithCertificates();
  const domains = useDomains();
  const [isLong, setLong] = useState(false);
  const { dialog, open, close } = useDialog();
  if (apps === undefined && ofApps) return <Notice tone="bad" title="Could not load the projects."><p>{ofApps.message}</p></Notice>;
  if (apps === undefined || (data ?? error) === undefined) return <Loading />;
  const groups = () => [...new Set(apps.map((app) => groupOf(app.id)))].filter((id) => id !== "/").map((id): SomeProject => ({ id, state: "running" }));
  /* Previews come last, because there can be many. */
  const projects = sortedBy<SomeProject>(data ? listedProjects(data) : groups(), ({ id }) => id).sort((a, b) => Number(a.preview !== undefined) - Number(b.preview !== undefined));
  const loose = apps.filter((app) => groupOf(app.id) === "/");
  return (
    <>
      <div className="top">
        <div>
          <h1>Projects</h1>
          {projects.length > 0 && <p>{count(projects.length, "project")}. <Attention /></p>}
        </div>
        <span className="grow" />
        <For least="deployer"><button type="button" className="first" onClick={() => open(<HowToDeploy onClose={close} />)}>Deploy a Compose file</button></For>
      </div>
      <Outages />
      <FailingCertificates />
      {projects.length === 0 && (
        <Empty title="No projects yet">
          <p>A project is a Compose file, with its services, jobs, secrets and volumes.</p>
          <For least="deployer"><p>Deploy one from its directory:</p><DeployCommands /></For>
          <p className="hint">Coming from Marathon? <Link to="/apps">Go to Apps</Link>.</p>
        </Empty>
      )}
      <div className="projects">
        {projects.slice(0, isLong ? undefined : FIRST_CARDS).map((project) => {
          const services = apps.filter((app) => app.id.startsWith(`${project.id}/`) && isService(app));
          /* A nested project shows its own domains. */
          const own = services.filter((app) => groupOf(app.id) === project.id);
          return <ProjectCard key={project.id} project={project} services={services} domains={own.flatMap((app) => domains.get(app.id) ?? [])} />;
        })}
      </div>
      {!isLong && projects.length > FIRST_CARDS && <button type="button" className="quiet" onClick={() => setLong(true)}>Show all {count(projects.length, "project")}</button>}
      {loose.length > 0 && <p className="muted">Without a project: {sumUpApps(loose)} <Link to="/apps">Show all apps</Link></p>}
      {dialog}
    </>
  );
}
