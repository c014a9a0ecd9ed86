/* All jobs: when they run, and which of them need attention. The rows have fixed heights, so
 * that only those on the screen are drawn. */
import { useMemo, useRef } from "react";
import { JOBS } from "../../data/jobs";
import { useAnswer } from "../../data/store";
import type { BriefJob, BriefJobList } from "../../data/types";
import { Age, Empty, Loading } from "../../parts/basics";
import { NoAnswer, StateMark } from "../../parts/jobs";
import { Named } from "../../parts/names";
import { onArrow, useMedia, usePart } from "../../parts/window";
import { go, Link, toJob, usePlace } from "../../router";
import { titleOf } from "../../text/compose";
import { count, whole } from "../../text/format";
import { STATES, sumUpJobs, type Verdict, verdictOf } from "../../text/jobs";
import { sortedBy } from "../../text/order";
import { wordsOf } from "../apps/filter";

interface Row extends Verdict {
  job: BriefJob;
}

const FILTERS: [name: string, title: string, test: (row: Row) => boolean][] = [
  ["", "All", () => true],
  ["attention", "Needs attention", (row) => row.needsAttention],
  ["active", "Active", (row) => row.job.activeRun !== undefined],
  ["scheduled", "Scheduled", (row) => row.job.schedule?.enabled === true],
  ["once", "One-off", (row) => row.job.once === true],
];

function choose(show: string): void {
  const query = new URLSearchParams(location.search);
  if (show === "") query.delete("show");
  else query.set("show", show);
  const text = query.toString();
  go(`/jobs${text === "" ? "" : `?${text}`}`, true);
}

export function When({ job: { schedule, dependencyCount, once } }: { job: BriefJob }) {
  if (schedule === undefined) return <span className="muted">{dependencyCount ? `after ${count(dependencyCount, "job")}` : once ? "one-off" : "on demand"}</span>;
  return <span title={`${schedule.cron} ${schedule.timezone}`}><span className="mono">{schedule.cron}</span> <span className="muted">{schedule.timezone}</span></span>;
}

function JobLine({ row: { job, state, why }, index, height }: { row: Row; index: number; height: number }) {
  const { lastRun, activeRun } = job;
  const status = <><StateMark state={state}>{activeRun && <> for <Age at={activeRun.createdAt} /></>}</StateMark>{why !== "" && <div className="why long" title={why}><Named text={why} /></div>}</>;
  return (
    <tr aria-rowindex={index} style={{ height }}>
      <td>
        <Link className="name" to={toJob(job.id)} title={titleOf(job.id)}>{titleOf(job.id)}</Link>
        <div className="narrow">{status}</div>
      </td>
      <td className="wide">{status}</td>
      <td className="wide"><When job={job} /></td>
      <td className="num">{job.nextAt ? <>in <Age at={job.nextAt} isAhead /></> : job.schedule?.enabled === false && <span className="muted">disabled</span>}</td>
      <td className="wide num"><Age at={lastRun?.finishedAt} suffix=" ago" /></td>
    </tr>
  );
}

function Table({ rows }: { rows: Row[] }) {
  const isNarrow = useMedia("(max-width: 760px)");
  const body = useRef<HTMLTableSectionElement>(null);
  const heights = useMemo(() => rows.map((row) => (isNarrow ? 62 : 44) + (row.why === "" ? 0 : 38)), [rows, isNarrow]);
  const part = usePart(body, heights);
  return (
    <div className="card">
      <table className="apps" aria-rowcount={rows.length + 1} onKeyDown={onArrow}>
        <thead>
          <tr>
            <th scope="col" className="c-job">Job</th>
            <th scope="col" className="wide">Status</th>
            <th scope="col" className="wide c-schedule">Schedule</th>
            <th scope="col" className="num c-next">Next</th>
            <th scope="col" className="wide num c-last">Last run</th>
          </tr>
        </thead>
        <tbody ref={body}>
          {part.above > 0 && <tr className="spacer" aria-hidden="true" style={{ height: part.above }} />}
          {rows.slice(part.first, part.end).map((row, n) => <JobLine key={row.job.id} row={row} index={part.first + n + 2} height={heights[part.first + n]} />)}
          {part.below > 0 && <tr className="spacer" aria-hidden="true" style={{ height: part.below }} />}
        </tbody>
      </table>
    </div>
  );
}

const searchText = ({ job, state }: Row) => `${job.id} ${titleOf(job.id)} ${STATES[state][1]} ${job.schedule?.cron ?? ""} ${job.schedule?.timezone ?? ""}`.toLowerCase();

export function Jobs() {
  const { query } = usePlace();
  const [show, text] = [query.get("show") ?? "", query.get("q") ?? ""];
  const { data, error } = useAnswer<BriefJobList>(`${JOBS}?brief=true`);
  const rows = useMemo(() => sortedBy(data?.jobs ?? [], (job) => job.id).map((job): Row => ({ job, ...verdictOf(job) })), [data]);
  const shown = useMemo(() => {
    const words = wordsOf(text);
    const [, , test] = FILTERS.find(([name]) => name === show) ?? FILTERS[0];
    return rows.filter((row) => test(row) && words.every((word) => searchText(row).includes(word)));
  }, [rows, show, text]);
  if (data === undefined) return error === undefined ? <Loading /> : <NoAnswer error={error} />;
  return (
    <>
      <div className="top">
        <div>
          <h1>Jobs</h1>
          {rows.length > 0 && <p>{sumUpJobs(rows)}</p>}
        </div>
      </div>
      {error !== undefined && <NoAnswer error={error} isStale />}
      {rows.length === 0 ? (
        <Empty title="No jobs yet">
          <p>A job is a command that runs to completion: on a schedule, after other jobs, before a release, or on demand. Try one from a terminal:</p>
          <pre>muster job run -- date</pre>
        </Empty>
      ) : (
        <div className="chips" role="group" aria-label="Filters">
          {FILTERS.map(([name, title, test]) => {
            const n = rows.filter(test).length;
            return (n > 0 || show === name) && <button key={name} type="button" className={`chip ${show === name ? "on" : ""}`} aria-pressed={show === name} onClick={() => choose(name)}>{title} <span className="n">{whole(n)}</span></button>;
          })}
        </div>
      )}
      {rows.length > 0 && shown.length === 0 && <Empty title="No job matches"><p>Try fewer words or another filter, or <Link to="/jobs">show all jobs</Link>.</p></Empty>}
      {shown.length > 0 && <Table rows={shown} />}
      <p className="sr-only" role="status">{text === "" ? "" : count(shown.length, "job matches", "jobs match")}</p>
    </>
  );
}
