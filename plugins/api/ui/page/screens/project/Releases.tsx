/* The releases of a project, and the buttons that go back to one. */
import { type ReactNode, useState } from "react";
import { typedName } from "../../data/session";
import type { Order } from "../../data/projects";
import type { ProjectPage, ProjectRelease } from "../../data/types";
import { Breakable, Card, Fold } from "../../parts/basics";
import { WithRuns } from "../../parts/jobs";
import { Named } from "../../parts/names";
import { FailureOf, OutcomeMark, useOutcome } from "../../parts/releases";
import { useIsOneColumn } from "../../parts/window";
import { exactMoment, moment, sentence } from "../../text/format";
import { releaseText, shortCommit, shownSteps } from "../../text/projects";
import { StepList } from "./orders";
import { secretTitle } from "../../text/secrets";

const FIRST_SHOWN = 5;
/* In one column, a long list would push the other cards far down. */
const FIRST_IN_ONE_COLUMN = 2;

/* The deployment has the whole reason and the last output, as long as its versions are kept. */
export function Reason({ release: { deploymentId, reason } }: { release: ProjectRelease }) {
  const failure = useOutcome(deploymentId || null).data?.failure;
  if (deploymentId && failure) return <FailureOf id={deploymentId} />;
  return reason ? <p className="why"><WithRuns text={sentence(reason)} /></p> : null;
}

export function Ahead({ release: { ahead = [] } }: { release: ProjectRelease }) {
  return ahead.length > 0 ? <p className="why">Not rolled back, because the new image may have changed the data: <Named text={ahead.join(", ")} />.</p> : null;
}

/* The reason names only the first service. */
export function Unready({ release: { unready = [] } }: { release: ProjectRelease }) {
  return unready.length > 0 ? <p className="why">Not ready after the deployment: <Named text={unready.join(", ")} />.</p> : null;
}

interface Props {
  project: ProjectPage;
  /* List only the releases that changed this app. */
  app?: string;
  /* Missing: the user may not change the project. */
  onOrder?: (order: Order) => void;
  children?: ReactNode;
}

export function Releases({ project: { id, releases: all = [], rollback }, app, onOrder, children }: Props) {
  const [isLong, setLong] = useState(false);
  const first = useIsOneColumn() ? FIRST_IN_ONE_COLUMN : FIRST_SHOWN;
  const releases = all.filter((r) => app === undefined || shownSteps(r).some((step) => step.id === app));
  const shown = releases.filter((r, n) => isLong || n < first || r.number === rollback);
  const current = releases.find((r) => !r.rolledBack);
  return (
    <Card title="Releases">
      {releases.length === 0 && <p className="muted">The next change becomes the first release.</p>}
      <ol className="plain versions">
        {shown.map((r) => (
          <li key={r.number}>
            <div className="over">
              <span className={r === current ? "name" : ""}>Release {r.number}</span>
              <OutcomeMark release={r} />
              <span className="grow" />
              {r === current || r.rolledBack ? <span className="muted">{r.rolledBack ? "rolled back" : "current"}</span> : onOrder && (
                <button type="button" className="quiet" aria-label={`Roll back to release ${r.number}`} onClick={() => onOrder({ action: "rollback", release: r.number })}>Roll back</button>
              )}
            </div>
            {r.subject && <div className="subject">{r.subject}</div>}
            <div className="why"><Breakable text={releaseText(id, r)} /></div>
            {!r.summary && r.secrets && r.secrets.length > 0 && <div className="why">Changed: {r.secrets.map(secretTitle).join(", ")}</div>}
            <Ahead release={r} />
            <Unready release={r} />
            {r.reason && <Fold title={r.outcome === "failed" ? "Why it failed" : "Why"}><Reason release={r} /></Fold>}
            {shownSteps(r).some((step) => step.action === "update") && <Fold title="Changes"><StepList project={id} steps={shownSteps(r)} hasDetails /></Fold>}
            <div className="hint" title={exactMoment(r.at)}>
              {moment(r.at)}{r.kind === "edit" && ", edited"}{r.author && `${r.kind === "edit" ? "" : ","} by ${typedName(r.author)}`}{r.commit && <>, commit <code>{shortCommit(r.commit)}</code></>}
            </div>
          </li>
        ))}
      </ol>
      {releases.length > shown.length && <button type="button" className="quiet" onClick={() => setLong(true)}>Show older</button>}
      {children}
    </Card>
  );
}
