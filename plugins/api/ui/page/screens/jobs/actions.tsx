/* The dialogs that start and delete a job, and stop a run. */
import { useState } from "react";
import { deleteJob, startJob, stopRun } from "../../data/changes";
import type { BriefRun, JobPage } from "../../data/types";
import { ChangeDialog, TypeToConfirm } from "../../parts/dialog";
import { go, toJob } from "../../router";
import { composeName, pathOfJob, term } from "../../text/compose";
import { count } from "../../text/format";
import { newRunId } from "../../text/jobs";

interface Props {
  job: JobPage;
  onClose: () => void;
}

const nameOfJob = (id: string) => composeName(pathOfJob(id)) ?? id;

export function Start({ job: { id, activeRuns }, onClose }: { job: { id: string; activeRuns: BriefRun[] }; onClose: () => void }) {
  /* If the answer gets lost in a failover, a second click starts no second run. */
  const [run] = useState(newRunId);
  return (
    <ChangeDialog title={`Start ${nameOfJob(id)}?`} verb="Start" run={() => startJob(id, run)} done={`A run of ${nameOfJob(id)} is starting.`} onDone={() => go(toJob(id, run))} onClose={onClose}>
      <p>{activeRuns.length === 0 ? "One run starts now." : `${count(activeRuns.length, "run is", "runs are")} already active. The new run starts anyway.`}</p>
    </ChangeDialog>
  );
}

function Delete({ job: { id, activeRuns }, onClose }: Props) {
  const [typed, setTyped] = useState("");
  const stopsRuns = activeRuns.length > 0;
  return (
    <ChangeDialog title={`Delete the job ${nameOfJob(id)}?`} verb="Delete" isGrave isReady={typed === nameOfJob(id)} run={() => deleteJob(id, stopsRuns)} done={`The job ${nameOfJob(id)} is deleted.`} onDone={() => go("/jobs")} onClose={onClose}>
      <p>This {stopsRuns && `stops ${count(activeRuns.length, "active run")}, and `}removes the job with its schedule and its history. This cannot be undone.</p>
      <TypeToConfirm name={nameOfJob(id)} typed={typed} onChange={setTyped} />
    </ChangeDialog>
  );
}

export function Stop({ job, run, onClose }: Props & { run: string }) {
  const [isForced, setForced] = useState(false);
  return (
    <ChangeDialog title={`Stop this run of ${nameOfJob(job.id)}?`} verb="Stop" isGrave run={() => stopRun(job.id, run, isForced)} done="The run is being stopped." onClose={onClose}>
      <p>The run <span className="mono">{run}</span> counts as failed, and is not retried.{isForced && term(" Its task may keep running until its host is reachable again.")}</p>
      <label className="check">
        <input type="checkbox" checked={isForced} onChange={(e) => setForced(e.target.checked)} /> Force stop, even if the host is unreachable
      </label>
    </ChangeDialog>
  );
}

export function Actions({ job }: { job: JobPage }) {
  const [question, setQuestion] = useState<"start" | "delete" | null>(null);
  const Question = question === "start" ? Start : Delete;
  const isRefused = job.mayChange === false;
  return (
    <div className="actions">
      {isRefused && <span className="muted">You do not have permission to change this job.</span>}
      {!job.internal && <button type="button" className="first" disabled={isRefused} onClick={() => setQuestion("start")}>Start</button>}
      <button type="button" className="grave" disabled={isRefused} onClick={() => setQuestion("delete")}>Delete</button>
      {question !== null && <Question job={job} onClose={() => setQuestion(null)} />}
    </div>
  );
}
