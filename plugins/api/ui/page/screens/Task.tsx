/* One task: its output, its files, its checks and what happened to it. */
import { useState } from "react";
import { inUrl, stopTask } from "../data/changes";
import { useProjectOfService } from "../data/projects";
import { useAnswer } from "../data/store";
import type { AppPage, CheckResult, TaskPage } from "../data/types";
import { useVersions } from "../data/versions";
import { ApplyNote } from "../parts/applied";
import { Age, Empty, Loading, Notice, Status, type Tone, Warnings } from "../parts/basics";
import { ChangeDialog } from "../parts/dialog";
import { Inside } from "../parts/inside";
import { Named } from "../parts/names";
import { hasEnded, HostAndPorts, stateTone, stateWord, TaskStatus, versionOf } from "../parts/tasks";
import { UsageCard } from "../parts/usage";
import { go, Link, toApp, toJob, toRunOfTask } from "../router";
import { speaksCompose, term, titleOf } from "../text/compose";
import { count, moment, sentence, shortTask, size } from "../text/format";
import { jobOfTask } from "../text/jobs";
import { releaseOf } from "../text/projects";
import { historyOf } from "../text/sentences";

function resultOf(check: CheckResult): [Tone, string, string] {
  if (check.good === true) return ["good", "Passing", ""];
  if (check.good === false) return ["bad", "Failing", `${check.why ?? ""} (${count(check.failures ?? 0, "time")} in a row)`];
  if (check.left_out === true) return ["off", "Skipped", check.why ?? ""];
  /* A failure in the grace period has a cause, but does not count as a result. */
  return check.why ? ["busy", "Has not passed yet", `${check.why}. Failures do not count during the grace period.`] : ["off", "No result yet", ""];
}

function Check({ check }: { check: CheckResult }) {
  const [tone, word, why] = resultOf(check);
  const { words, at, suffix } = historyOf(check);
  const target = [check.protocol.toUpperCase(), check.path ?? check.command ?? "", check.port ? `port ${check.port}` : ""].filter((t) => t !== "").join(" ");
  return (
    <li>
      <Status tone={tone}>{word}</Status>
      <div className="why mono">{target}</div>
      {why !== "" && <div className="why">{why}</div>}
      {at && <div className="why">{words} <Age at={at} suffix={suffix} /></div>}
    </li>
  );
}

function headingOf(task: TaskPage): string {
  if (hasEnded(task)) return "This task is no longer running.";
  if (task.healthy === false) return "This task is unhealthy.";
  return task.state !== "running" || task.why_kind === "wait" ? "This task is waiting." : "This task is not healthy yet.";
}

function Stop({ task, onClose }: { task: TaskPage; onClose: () => void }) {
  const [isScaled, setScaled] = useState(false);
  return (
    <ChangeDialog title={`Stop ${shortTask(task.id)}?`} verb="Stop" isGrave run={(force) => stopTask(task.id, isScaled, force)} done={`${shortTask(task.id)} is being stopped.`} onDone={() => task.app && go(toApp(task.app))} onClose={onClose}>
      <p>{term(isScaled ? "The app keeps running with one instance fewer." : "The app starts a new instance in its place.")}</p>
      <label className="check">
        <input type="checkbox" checked={isScaled} onChange={(e) => setScaled(e.target.checked)} /> Do not replace it
      </label>
      {isScaled && task.app && <ApplyNote id={task.app} />}
    </ChangeDialog>
  );
}

export function Task({ id }: { id: string }) {
  const { data: task, error } = useAnswer<TaskPage>(`/muster/tasks${inUrl(`/${id}`)}`);
  const [isAsking, setAsking] = useState(false);
  const { versions } = useVersions(task?.app === undefined ? null : { id: task.app, containers: task.container === undefined ? undefined : [] });
  const { project } = useProjectOfService(useAnswer<AppPage>(task?.app === undefined ? null : `/muster/apps${inUrl(task.app)}`).data);
  const job = jobOfTask(id);
  if (task === undefined) {
    if (error === undefined) return <Loading />;
    return error.status === 404 ? (
      <Empty title={term("Task not found")}><p>{term("The master keeps only the most recently exited tasks.")} {job === undefined ? <Link to="/apps">{term("Show all apps")}</Link> : <Link to={toRunOfTask(job, id)}>Show its run of the job {titleOf(job)}</Link>}.</p></Empty>
    ) : (
      <Notice tone="bad" title={term("Could not load the task.")}><p>{error.message}</p></Notice>
    );
  }
  const facts: [string, string][] = [
    ["ID", speaksCompose() ? "" : task.id],
    ["Address", task.ip ?? ""],
    ["Memory limit", task.limits?.mem ? size(task.limits.mem) : ""],
    project ? ["Release", String(releaseOf(project.releases ?? [], task.app ?? "", task.version)?.number ?? "")] : ["Version", versionOf(task, versions)],
  ];
  const checks = task.checks ?? [];
  return (
    <>
      <div className="top">
        <div>
          <nav className="crumbs" aria-label="Breadcrumb">
            {job !== undefined ? <><Link to="/jobs">Jobs</Link> / <Link to={toJob(job)}>{titleOf(job)}</Link></> : <><Link to="/apps">{term("Apps")}</Link>{task.app && <> / <Link to={toApp(task.app)}>{titleOf(task.app).replace(/^\//, "")}</Link></>}</>}
          </nav>
          <h1 className="mono">{shortTask(task.id)} <TaskStatus task={task} /></h1>
          <p>on <HostAndPorts task={task} />{task.started && <>, started <Age at={task.started} suffix=" ago" /></>}</p>
        </div>
        <span className="grow" />
        {job !== undefined && <Link className="button" to={toRunOfTask(job, id)}>Show its run</Link>}
        {!hasEnded(task) && task.app && task.may_change === false && <span className="muted">{term("You do not have permission to change its app.")}</span>}
        {!hasEnded(task) && task.app && <button type="button" className="grave" disabled={task.may_change === false} onClick={() => setAsking(true)}>Stop</button>}
        {isAsking && <Stop task={task} onClose={() => setAsking(false)} />}
      </div>
      {task.why && <Notice tone={task.state === "failed" || task.healthy === false ? "bad" : "busy"} title={term(headingOf(task))}><p><Named text={sentence(task.why)} /></p></Notice>}
      <Warnings texts={task.warnings} />
      <div className="two">
        <div className="stack">
          <Inside task={task} isTall />
        </div>
        <div className="stack">
          {!hasEnded(task) && <UsageCard task={task.id} />}
          {checks.length > 0 && <section className="card pad"><h2>Checks</h2><ul className="plain">{checks.map((check, n) => <Check key={n} check={check} />)}</ul></section>}
          <section className="card pad">
            <h2>{term("Task")}</h2>
            <dl className="facts">{facts.filter(([, text]) => text !== "").map(([name, text]) => <div key={name}><dt>{name}</dt><dd className={name === "ID" ? "mono" : ""}>{text}</dd></div>)}</dl>
          </section>
          <section className="card pad">
            <h2>History</h2>
            <ol className="steps">
              {(task.statuses ?? []).map((s, n) => (
                <li key={n} className={n + 1 === task.statuses?.length ? `now ${stateTone(s.state)}` : "done"}>
                  {stateWord(s.state)}
                  <div className="why">{s.message}{s.message && s.at ? ", " : ""}{s.at && moment(s.at)}</div>
                </li>
              ))}
            </ol>
          </section>
        </div>
      </div>
    </>
  );
}
