/* The screen of one job: its runs, when it runs next, and its definition. */
import { jobUrl } from "../../data/jobs";
import { useAnswer } from "../../data/store";
import type { JobDefinition, JobPage } from "../../data/types";
import { Age, Empty, Loading, Notice, Warnings } from "../../parts/basics";
import { DefinitionCard } from "../../parts/definition";
import { NoAnswer, StateMark } from "../../parts/jobs";
import { Named } from "../../parts/names";
import { Link, toApp, toJob, toProject } from "../../router";
import { pathOfJob, term, titleOf } from "../../text/compose";
import { labelTexts, runFactsOf, withSummary } from "../../text/definition";
import { groupOf, nameOf, whole } from "../../text/format";
import { verdictOf, viewerTime, zoneTime } from "../../text/jobs";
import { Actions } from "./actions";
import { Runs } from "./Runs";

const POLICIES: Record<string, string> = {
  ALLOW: "Runs may overlap.",
  FORBID: "A scheduled run is skipped if another run is still active.",
  REPLACE: "A new run stops the previous run.",
};

function Times({ job: { next, notes }, schedule }: { job: JobPage; schedule: NonNullable<JobDefinition["schedules"]>[number] }) {
  return (
    <section className="card pad">
      <h2>Schedule</h2>
      <p><span className="mono name">{schedule.cron}</span> <span className="muted">{!schedule.enabled ? "is disabled" : next.length > 0 && <>next in <Age at={next[0]} isAhead /></>}</span></p>
      {next.length > 0 && (
        <table className="times" aria-label="Next runs">
          <thead><tr><th scope="col">{schedule.timezone}</th><th scope="col">Your time</th></tr></thead>
          <tbody>{next.map((at) => <tr key={at}><td title={at}>{zoneTime(at)}</td><td>{viewerTime(at)}</td></tr>)}</tbody>
        </table>
      )}
      <p className="why">{POLICIES[schedule.concurrencyPolicy ?? ""]} A run may start up to {whole(schedule.startingDeadlineSeconds ?? 0)}&nbsp;s late.</p>
      {notes.map((text) => <p key={text} className="why">{text}</p>)}
    </section>
  );
}

function Dependencies({ ids, waitsFor }: { ids: string[]; waitsFor: string | null }) {
  return (
    <section className="card pad">
      <h2>Runs after</h2>
      <div className="facts">{ids.map((id) => <Link key={id} to={toJob(id)}>{titleOf(id)}</Link>)}</div>
      {waitsFor !== null && <p className="why"><Named text={waitsFor} /></p>}
    </section>
  );
}

function Facts({ job: { id, definition, compose_summary } }: { job: JobPage }) {
  const { like } = definition.run;
  const labels = labelTexts(definition.labels, compose_summary);
  return (
    <DefinitionCard key={id} name={titleOf(id)} factsOf={({ run }) => withSummary(runFactsOf(run), compose_summary)} json={definition}>
      {like !== undefined && <div><dt>{term("Based on app")}</dt><dd><Link to={toApp(like)}>{titleOf(like)}</Link></dd></div>}
      {labels.length > 0 && <div><dt>Labels</dt><dd>{labels.map((text) => <span key={text} className="label" title={text}>{text}</span>)}</dd></div>}
    </DefinitionCard>
  );
}

function Totals({ job }: { job: JobPage }) {
  const counts = [[job.successCount, "succeeded"], [job.failureCount, "failed"], [job.missedCount, "missed"]] as const;
  const text = counts.filter(([n]) => n > 0).map(([n, word]) => `${whole(n)} ${word}`).join(", ");
  return (
    <p>
      {text !== "" && `Runs: ${text}. `}
      {job.lastSuccessAt !== null && <>The last success was <Age at={job.lastSuccessAt} suffix=" ago" />. </>}
      {job.once && "This one-off job is deleted a week after its last run."}
    </p>
  );
}

export function Job({ id }: { id: string }) {
  const { data: job, error } = useAnswer<JobPage>(jobUrl(id));
  if (job === undefined) {
    if (error === undefined) return <Loading />;
    return error.status === 404 ? <Empty title="This job does not exist"><p>It may have been deleted. <Link to="/jobs">Show all jobs</Link>.</p></Empty> : <NoAnswer error={error} />;
  }
  const { description, schedules = [], dependencies = [] } = job.definition;
  const project = job.compose_summary && groupOf(pathOfJob(id));
  const { state, why } = verdictOf({ id, waitsFor: job.waitsFor ?? undefined, activeRun: job.activeRuns[0], lastRun: job.lastRun ?? undefined });
  return (
    <>
      <div className="top">
        <div className="about">
          <nav className="crumbs" aria-label="Breadcrumb"><Link to="/jobs">Jobs</Link>{project && <> / <Link to={toProject(project)}>{project.slice(1)}</Link></>}</nav>
          <h1>{project ? nameOf(pathOfJob(id)) : id} <StateMark state={state} /></h1>
          {description && <p className="description">{description}</p>}
          <Totals job={job} />
        </div>
        <Actions job={job} />
      </div>
      {error !== undefined && <NoAnswer error={error} isStale />}
      {why === job.waitsFor && <Notice title="The schedule cannot start runs."><p><Named text={why} /></p></Notice>}
      <Warnings texts={job.warnings} />
      <div className="two">
        <div className="stack job-runs"><Runs job={job} /></div>
        <div className="stack">
          {schedules.length > 0 && <Times job={job} schedule={schedules[0]} />}
          {dependencies.length > 0 && <Dependencies ids={dependencies.map((one) => (typeof one === "string" ? one : one.id ?? ""))} waitsFor={job.waitsFor} />}
          <Facts job={job} />
        </div>
      </div>
    </>
  );
}
