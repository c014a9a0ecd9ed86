/* The runs of a job: one of them with its output, and the table of all. The address names the
 * run, or one of its tasks. Without that, the latest run is shown. */
import { useMemo, useState } from "react";
import { jobUrl, runUrl } from "../../data/jobs";
import { useAnswer } from "../../data/store";
import type { Attempt, JobPage, Run, RunList } from "../../data/types";
import { Age, Empty, Loading, Notice } from "../../parts/basics";
import { Inside } from "../../parts/inside";
import { StateMark } from "../../parts/jobs";
import { Named } from "../../parts/names";
import { stateWord } from "../../parts/tasks";
import { onArrow } from "../../parts/window";
import { Link, toJob, toNode, toTask, usePlace } from "../../router";
import { term } from "../../text/compose";
import { count, exactMoment, sentence, shortTask } from "../../text/format";
import { causeOf, isActive, runState, tookText, viewerTime, whyOf } from "../../text/jobs";
import { Stop } from "./actions";

const FIRST_RUNS = 20;
const MOST_RUNS = 1000;

const stateOf = (attempt: Attempt): string => attempt.state.replace("TASK_", "").toLowerCase();
const Time = ({ at }: { at?: string | null }) => (at ? <time dateTime={at} title={exactMoment(at)}>{viewerTime(at, true)}</time> : null);
const Took = ({ run }: { run: Run }) => (isActive(run) ? <Age at={run.createdAt} /> : <>{tookText(run)}</>);

function AttemptOutput({ attempt, framework }: { attempt: Attempt; framework: string | null }) {
  const node = attempt.agentId;
  const origin = useMemo(() => (node === null || framework === null ? undefined : { node, framework }), [node, framework]);
  return <Inside task={{ id: attempt.id, state: stateOf(attempt) }} origin={origin} />;
}

function ChosenRun({ job, run, title, task }: { job: JobPage; run: Run; title: string; task: string | null }) {
  const [chosen, setChosen] = useState(task);
  const attempt: Attempt | undefined = run.tasks.find((one) => one.id === chosen) ?? run.tasks[run.tasks.length - 1];
  const firstNumber = run.attempts - run.tasks.length + 1;
  const why = whyOf(run);
  const [isStopping, setStopping] = useState(false);
  return (
    <section aria-label={title}>
      <div className="over">
        <h2>{title} <Link className="mono" to={toJob(job.id, run.id)}>{run.id}</Link></h2>
        <span className="wide"><StateMark state={runState(run)} /></span>
        <span className="grow" />
        {run.tasks.length > 1 && (
          <select className="chip" aria-label="Attempt" value={attempt?.id} onChange={(e) => setChosen(e.target.value)}>
            {run.tasks.map((one, n) => <option key={one.id} value={one.id}>Attempt {firstNumber + n}: {stateWord(stateOf(one)).toLowerCase()}</option>)}
          </select>
        )}
        {isActive(run) && <button type="button" className="grave" disabled={job.mayChange === false} onClick={() => setStopping(true)}>Stop</button>}
        {isStopping && <Stop job={job} run={run.id} onClose={() => setStopping(false)} />}
      </div>
      {why !== "" && <Notice tone={isActive(run) ? "busy" : runState(run) === "stopped" ? "off" : "bad"} title={<Named text={why} />} />}
      {attempt !== undefined && (
        <>
          <AttemptOutput key={attempt.id} attempt={attempt} framework={run.frameworkId} />
          <p className="why">
            {term("Task")} <Link className="mono" to={toTask(attempt.id)}>{shortTask(attempt.id)}</Link>
            {attempt.agentId !== null && <> on <Link to={toNode(attempt.agentId)}>{attempt.host ?? attempt.agentId}</Link></>}
            {attempt.startedAt !== null && <>, started <Time at={attempt.startedAt} /></>}. {attempt.message && sentence(attempt.message)}
          </p>
        </>
      )}
    </section>
  );
}

function Table({ job, runs, chosen }: { job: string; runs: Run[]; chosen?: string }) {
  return (
    <table className="runs" aria-label="Runs" onKeyDown={onArrow}>
      <thead>
        <tr>
          <th scope="col">Due or started</th>
          <th scope="col">Status</th>
          <th scope="col" className="wide">Trigger</th>
          <th scope="col" className="wide num">Duration</th>
          <th scope="col" className="wide num">Exit status</th>
        </tr>
      </thead>
      <tbody>
        {runs.map((run) => (
          <tr key={run.id} className={run.id === chosen ? "on" : ""}>
            <td>
              <Link className="name" to={toJob(job, run.id)} aria-current={run.id === chosen}><Time at={run.dueAt ?? run.createdAt} /></Link>
              <div className="narrow why">{causeOf(run)}{run.status !== "MISSED" && <>, <Took run={run} /></>}</div>
            </td>
            <td className="flexible">
              <StateMark state={runState(run)}>
                {run.missedCount > 1 && ` ${count(run.missedCount, "time")}`}
                {run.attempts > 1 && (run.status === "SUCCESS" || runState(run) === "running") && ` in attempt ${run.attempts}`}
              </StateMark>
              <div className="why wide"><Named text={whyOf(run)} /></div>
            </td>
            <td className="wide">{causeOf(run)}</td>
            <td className="wide num"><Took run={run} /></td>
            <td className="wide num">{run.exitStatus}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function Runs({ job }: { job: JobPage }) {
  const { query } = usePlace();
  const [id, task] = [query.get("run"), query.get("task")];
  const [limit, setLimit] = useState(FIRST_RUNS);
  /* Only the whole history tells which run has a task. One run more than `limit` tells that there are older ones. */
  const { data, error } = useAnswer<RunList>(`${jobUrl(job.id)}/runs?limit=${task === null ? limit + 1 : MOST_RUNS}`);
  /* The shorter list stays on the screen until the longer one has come. */
  const [kept, keep] = useState(data);
  if (data !== undefined && data !== kept) keep(data);
  const runs = (data ?? kept)?.runs;
  const isLatest = id === null && task === null;
  const listed = runs?.find((run) => (isLatest ? run.status !== "MISSED" : run.id === id || run.tasks.some((one) => one.id === task)));
  const other = useAnswer<Run>(id !== null && runs !== undefined && listed === undefined ? runUrl(job.id, id) : null);
  const chosen = listed ?? other.data;
  if (runs === undefined) return error === undefined ? <Loading /> : <Notice title="Could not load the runs."><p>{error.message}</p></Notice>;
  const isGone = chosen === undefined && (id === null ? task !== null && data !== undefined : other.error?.status === 404);
  return (
    <>
      {isGone && <Notice tone="off" title="This run is no longer in the history."><p>The history keeps only the last runs of a job, and the last attempts of each.</p></Notice>}
      {chosen !== undefined && <ChosenRun key={chosen.id} job={job} run={chosen} title={isLatest ? "Latest run" : "Run"} task={task} />}
      <div className="card">
        {runs.length === 0 ? <Empty title="No runs yet"><p>Each run appears here, with its logs.</p></Empty> : <Table job={job.id} runs={runs.slice(0, limit)} chosen={chosen?.id} />}
        {runs.length > limit && limit < MOST_RUNS && <button type="button" className="quiet more" onClick={() => setLimit(Math.min(limit * 10, MOST_RUNS))}>Show more runs</button>}
      </div>
    </>
  );
}
