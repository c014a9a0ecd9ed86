/* Releases: their phase, their promotion, and why one has failed. */
import { useState } from "react";
import { promoteDeployment } from "../data/changes";
import { useAnswer } from "../data/store";
import type { SomeDeployment } from "../data/partial";
import type { Outcome, ProjectRelease, ReleaseFailure, Traffic } from "../data/types";
import { Link, toApp, toRunOfTask, toTask } from "../router";
import { composeName, term, titleOf } from "../text/compose";
import { sentence, shortTask } from "../text/format";
import { jobOfTask } from "../text/jobs";
import { canPromote } from "../text/releases";
import { capital } from "../text/sentences";
import { Age, Status, type Tone } from "./basics";
import { RollBackDialog } from "./changes";
import { ChangeDialog } from "./dialog";
import { WithRuns } from "./jobs";
import { LastLines } from "./lines";
import { Named } from "./names";

/* If id is null, nothing is requested. */
export const useOutcome = (id: string | null) => useAnswer<Outcome>(id === null ? null : `/muster/deployments/${encodeURIComponent(id)}`);

const TONES: Record<string, Tone> = { running: "busy", succeeded: "good", failed: "bad", paused: "bad", interrupted: "bad" };

/* The result of a project's release, on every screen. */
export function OutcomeMark({ release: { outcome } }: { release: ProjectRelease }) {
  return <Status tone={TONES[outcome] ?? "off"}>{outcome === "running" ? "Deploying" : capital(outcome)}</Status>;
}

export function Evidence({ traffic: { app, verdict, text }, namesApp = false }: { traffic: Traffic; namesApp?: boolean }) {
  return <div className={verdict === "worse" ? "problem" : "why"}>{namesApp && `${titleOf(app)}: `}{sentence(text)}</div>;
}

/* The instance or the task of a job that has failed the release, and its last output. */
export function FailedInstance({ failure: { task, host, at, output, awaits_output: isAwaited } }: { failure: ReleaseFailure }) {
  const job = jobOfTask(task ?? "");
  return (
    <>
      <p className="why">
        {task !== undefined && <>{job !== undefined && term("The job's task ")}<Link className="mono" to={job === undefined ? toTask(task) : toRunOfTask(job, task)}>{shortTask(task)}</Link> on {host ?? "an unknown host"}, </>}
        <Age at={at} suffix=" ago" />
        {isAwaited && ". Its logs are not available yet"}
        {output?.trim() === "" && ". It wrote no logs"}
      </p>
      {output?.trim() && <LastLines text={output} />}
    </>
  );
}

/* The reason why a deployment has failed, for screens that show many apps. */
export function FailureOf({ id }: { id: string }) {
  const { data, error } = useOutcome(id);
  const failure = data?.failure;
  if (failure === undefined) return (data ?? error) ? <p className="why">{term("The reason is no longer available, or you do not have permission to view the app.")}</p> : null;
  return (
    <>
      <p className="why"><Link to={toApp(failure.app)}><Named text={failure.app} /></Link>{composeName(failure.app) === undefined && `, version ${failure.number}`}: <WithRuns text={sentence(failure.reason)} /></p>
      <FailedInstance failure={failure} />
    </>
  );
}

function PromoteDialog({ deployment: { id, phase }, onClose }: { deployment: SomeDeployment; onClose: () => void }) {
  const run = () => promoteDeployment(id);
  return phase === "paused" ? (
    <ChangeDialog title="Continue the failed release?" verb="Continue" isGrave run={run} done="The release continues." onClose={onClose}>
      <p>The failed version replaces the remaining old instances.</p>
    </ChangeDialog>
  ) : (
    <ChangeDialog title="Promote the canaries?" verb="Promote" run={run} done="The canaries are promoted." onClose={onClose}>
      <p>{phase === "watching" && "This skips the rest of the watch period. "}The new version replaces all old instances.</p>
    </ChangeDialog>
  );
}

/* The buttons of a running deployment. A rollback has none, because undoing it
 * would bring the bad version back. */
export function DeploymentButtons({ deployment, isDisabled = false }: { deployment: SomeDeployment; isDisabled?: boolean }) {
  /* A dialog is about the deployment that the user saw. That of a promotion closes if the release
   * fails meanwhile, because the same request would continue the failed release. */
  const [question, setQuestion] = useState<{ promotes: boolean; about: SomeDeployment } | null>(null);
  const close = () => setQuestion(null);
  const isPaused = deployment.phase === "paused";
  const hasJustFailed = question?.promotes === true && isPaused && question.about.phase !== "paused";
  if (hasJustFailed) close();
  return deployment.undoes !== undefined ? null : (
    <>
      {canPromote(deployment) && (
        <button type="button" className={deployment.phase === "awaiting_promotion" ? "first" : ""} disabled={isDisabled} onClick={() => setQuestion({ promotes: true, about: deployment })}>
          {isPaused ? "Continue anyway" : "Promote"}
        </button>
      )}
      <button type="button" disabled={isDisabled} onClick={() => setQuestion({ promotes: false, about: deployment })}>Roll back</button>
      {question?.promotes === true && <PromoteDialog deployment={question.about} onClose={close} />}
      {question?.promotes === false && <RollBackDialog deployment={question.about} onClose={close} />}
    </>
  );
}
