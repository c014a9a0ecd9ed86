/* The services and the jobs of a project. */
import { inUrl } from "../../data/changes";
import { useRole } from "../../data/people";
import type { Order } from "../../data/projects";
import type { AppRow, BriefJob, ProjectPage } from "../../data/types";
import { Age, Card, Status } from "../../parts/basics";
import { useDialog } from "../../parts/dialog";
import { AppStatusMark, Instances } from "../../parts/instances";
import { StateMark, WithRuns } from "../../parts/jobs";
import { Menu } from "../../parts/menu";
import { go, Link, toApp, toJob, toProject } from "../../router";
import { pathOfJob } from "../../text/compose";
import { sentence, withoutOwnRegistry } from "../../text/format";
import { verdictOf } from "../../text/jobs";
import { nameIn } from "../../text/projects";
import { withoutStep } from "../../text/sentences";
import { bytesUsage, cpuUsage } from "../../text/usage";
import { ChangeImage, Scale } from "../app/actions";
import { Start } from "../jobs/actions";
import { When } from "../jobs/Jobs";

interface Props {
  id: string;
  /* Missing: the leader keeps no projects. */
  project?: ProjectPage;
  mayChange: boolean;
}

export function Services({ id, project, mayChange, apps, onOrder }: Props & { apps: AppRow[]; onOrder?: (order: Order) => void }) {
  const { dialog, open, close } = useDialog();
  const hasShell = useRole("operator", id);
  const isStopped = (app: AppRow) => project?.apps.some((one) => one.id === app.id && one.stopped);
  const itemsOf = (app: AppRow) => {
    const ordered = (text: string, action: Order["action"]) => (onOrder ? [{ text, act: () => onOrder({ action, services: [app.id] }) }] : []);
    return [
      { text: "Logs", act: () => go(`${toProject(id, "logs")}&of=${encodeURIComponent(app.id)}`) },
      ...(hasShell && app.running > 0 ? [{ text: "Terminal", act: () => go(`${toProject(id, "terminal")}&of=${encodeURIComponent(app.id)}`) }] : []),
      ...(mayChange ? [app.compose_name === undefined ? { text: "Edit", act: () => go(`/edit${inUrl(app.id)}`) } : { text: "Change image", act: () => open(<ChangeImage app={app} onClose={close} />) }, { text: "Scale", act: () => open(<Scale app={app} onClose={close} />) }] : []),
      ...(isStopped(app) ? ordered("Start", "start") : [...ordered("Restart", "restart"), ...ordered("Stop", "stop")]),
    ];
  };
  return apps.length === 0 ? null : (
    <Card title="Services">
      <ul className="items columns">
        {apps.map((app) => (
          <li key={app.id}>
            <div><Link className="name" to={toApp(app.id)}>{nameIn(id, app.id)}</Link><div className="why cut" title={app.image ?? undefined}>{withoutOwnRegistry(app.image ?? "").replace(/@.*/, "")}</div></div>
            <div>
              {app.status === "suspended" && isStopped(app) ? <Status tone="off">Stopped</Status> : <AppStatusMark app={app} />}
              {app.running > 0 && <div className="why">Memory {bytesUsage(app.mem_used, app.mem_limit)} · CPU {cpuUsage(app.cpus_used, app.cpus_limit)}</div>}
              {app.why && <div className="why"><WithRuns text={sentence(withoutStep(app))} /></div>}
            </div>
            <div><Instances app={app} /></div>
            <Menu label={`Actions for ${nameIn(id, app.id)}`} items={itemsOf(app)}>Actions</Menu>
          </li>
        ))}
      </ul>
      {dialog}
    </Card>
  );
}

export function ProjectJobs({ id, project, mayChange, jobs }: Props & { jobs: BriefJob[] }) {
  const { dialog, open, close } = useDialog();
  return jobs.length === 0 ? null : (
    <Card title="Jobs">
      <ul className="items columns">
        {jobs.map((job) => {
          const { state, why } = verdictOf(job);
          const name = nameIn(id, pathOfJob(job.id));
          return (
            <li key={job.id}>
              <div><Link className="name" to={toJob(job.id)}>{name}</Link><div className="why"><When job={job} /></div></div>
              <div><StateMark state={state}>{!job.activeRun && <> <Age at={job.lastRun?.finishedAt} suffix=" ago" /></>}</StateMark><div className="why"><WithRuns text={why} /></div></div>
              <div className="why">{project?.jobs?.some((one) => one.id === job.id && one.paused) ? "paused" : job.nextAt && <>next in <Age at={job.nextAt} isAhead /></>}</div>
              {mayChange && <button type="button" aria-label={`Run ${name}`} onClick={() => open(<Start job={{ id: job.id, activeRuns: job.activeRun ? [job.activeRun] : [] }} onClose={close} />)}>Run</button>}
            </li>
          );
        })}
      </ul>
      {dialog}
    </Card>
  );
}
