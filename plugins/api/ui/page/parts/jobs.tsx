/* Parts about jobs that several screens use. */
import type { ReactNode } from "react";
import type { Failed } from "../data/http";
import { Link, toJob } from "../router";
import { type State, STATES } from "../text/jobs";
import { splitAtRuns } from "../text/wording";
import { Notice, Status } from "./basics";
import { useServiceNames } from "./names";

/* The children go on after the word, as in "Running for 5 s". */
export function StateMark({ state, children }: { state: State; children?: ReactNode }) {
  return <Status tone={STATES[state][0]}><span>{STATES[state][1]}<span className="muted">{children}</span></span></Status>;
}

/* A reason of a deployment or a release, in which jobs and runs are links. */
export function WithRuns({ text }: { text: string }) {
  const named = useServiceNames();
  return <>{splitAtRuns(text).map((piece, n) => (piece.job === undefined ? named(piece.text) : <Link key={n} className="out" to={toJob(piece.job, piece.run)}>{named(piece.text)}</Link>))}</>;
}

/* Why the master gives no jobs. With isStale, the screen still shows an earlier answer. */
export function NoAnswer({ error, isStale = false }: { error: Failed; isStale?: boolean }) {
  if (error.status === 404 || error.status === 501) {
    return (
      <Notice tone="off" title="Jobs are not enabled in this cluster.">
        <p>{error.status === 501 ? error.message : "The masters' --api does not include the jobs plugin."}</p>
      </Notice>
    );
  }
  const isPassing = error.status === 0 || error.status > 501;
  return (
    <Notice tone={isPassing ? "busy" : "bad"} title={isStale ? "This screen may be out of date." : "Could not load the jobs."}>
      <p>{error.message}</p>
    </Notice>
  );
}
