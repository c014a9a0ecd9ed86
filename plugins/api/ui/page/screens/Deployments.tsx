/* Deployments that run now, those that have ended, and the events of all apps. */
import { useState } from "react";
import { APPS } from "../data/apps";
import { stopDeployment } from "../data/changes";
import { useAnswer } from "../data/store";
import type { SomeDeployment } from "../data/partial";
import type { AppList, AppRow } from "../data/types";
import { Age, Loading, Notice } from "../parts/basics";
import { ChangeDialog } from "../parts/dialog";
import { EndedDeployments, HistoryCard, useHistory } from "../parts/history";
import { WithRuns } from "../parts/jobs";
import { DeploymentButtons, Evidence, FailureOf, useOutcome } from "../parts/releases";
import { For } from "../parts/role";
import { Steps } from "../parts/steps";
import { Link, toApp } from "../router";
import { isHolder, term, titleOf } from "../text/compose";
import { count, exactMoment } from "../text/format";
import { phaseText } from "../text/releases";
import { ownReason } from "../text/sentences";

interface Action {
  action?: string;
  type?: string;
  app?: string;
  pod?: string;
}

const targetOf = (a: Action): string => a.app ?? a.pod ?? "";

/* The members of an answer of /v2/deployments that this page uses. */
interface Row {
  id: string;
  version: string;
  affectedApps: string[];
  affectedPods?: string[];
  currentStep: number;
  steps: { actions: Action[] }[];
  waitingFor?: string | null;
  paused?: boolean;
}

export const DEPLOYMENTS = "/v2/deployments?embed=waitingFor";

function toDeployment(row: Row): SomeDeployment {
  return {
    id: row.id,
    step: row.currentStep,
    why: row.waitingFor ?? undefined,
    steps: row.steps.map((s) => ({ actions: s.actions.map((a) => ({ action: a.action ?? a.type ?? "", app: targetOf(a) })) })),
  };
}

const SHOWN = 5;

/* The apps of the running step that are not ready, each with its own reason. The server's
 * waitingFor names only one of these apps. */
function Unready({ apps }: { apps: AppRow[] }) {
  return (
    <>
      {apps.slice(0, SHOWN).map((app) => <div key={app.id} className="why"><Link to={toApp(app.id)}>{titleOf(app.id)}</Link>: <WithRuns text={ownReason(app)} /></div>)}
      {apps.length > SHOWN && <div className="why">and {count(apps.length - SHOWN, term("more app"))}</div>}
    </>
  );
}

function unreadyOf(row: Row, apps: AppRow[]): AppRow[] {
  const inStep = new Set(row.steps[row.currentStep - 1]?.actions.map(targetOf));
  return apps.filter((app) => inStep.has(app.id) && !isHolder(app.id) && app.status !== "running" && ownReason(app) !== "");
}

function Progress({ row, apps, deployment }: { row: Row; apps: AppRow[]; deployment: SomeDeployment }) {
  const unready = unreadyOf(row, apps);
  return <Steps deployment={unready.length > 0 ? { ...deployment, why: undefined } : deployment}><Unready apps={unready} /></Steps>;
}

function Affected({ ids }: { ids: string[] }) {
  return <h2>{ids.slice(0, 6).map((id) => <Link key={id} to={toApp(id)}>{titleOf(id)}</Link>)}{ids.length > 6 && ` and ${ids.length - 6} more`}</h2>;
}

/* The phase of each deployment costs a request. */
const MOST_PHASES = 12;

function Running({ row, apps, asksPhase, onStop }: { row: Row; apps: AppRow[]; asksPhase: boolean; onStop: () => void }) {
  const { data: outcome } = useOutcome(asksPhase ? row.id : null);
  const deployment: SomeDeployment = { ...toDeployment(row), phase: row.paused ? "paused" : outcome?.phase, undoes: outcome?.undoes, canaries: outcome?.canaries, wait_kind: outcome?.wait_kind, wait_app: outcome?.wait_app };
  const { data: undone } = useOutcome(deployment.undoes ?? null);
  const phase = phaseText(deployment, undone?.failure);
  const failed = row.paused ? row.id : undone?.failure && deployment.undoes;
  return (
    <section className="card pad deployment">
      <div className="over">
        <Affected ids={[...row.affectedApps, ...(row.affectedPods ?? [])].filter((id, _, all) => !isHolder(id) || all.length === 1)} />
        <span className="muted">started <Age at={row.version} suffix=" ago" />{outcome?.author && `, by ${outcome.author}`}</span>
        <span className="grow" />
        <div className="together">
          <For least="deployer"><DeploymentButtons deployment={deployment} /></For>
          <For least="deployer"><button type="button" onClick={onStop}>Stop</button></For>
        </div>
      </div>
      {phase !== undefined && <p className={failed === undefined ? "phase" : "phase grave"}>{phase}</p>}
      {failed !== undefined && <FailureOf id={failed} />}
      {failed === undefined && outcome?.traffic?.map((one) => <Evidence key={one.app} traffic={one} namesApp />)}
      {row.paused ? <Steps deployment={{ ...deployment, why: undefined }} /> : <Progress row={row} apps={apps} deployment={deployment} />}
    </section>
  );
}

function Past() {
  const { history, ...shown } = useHistory(20);
  return history === undefined ? null : (
    <div className="past">
      <div className="halves">
        <HistoryCard of={{}} limit={20} />
        <EndedDeployments deployments={history.deployments} {...shown} />
      </div>
      <p className="hint">Showing deployments that finished since {exactMoment(history.since)}.</p>
    </div>
  );
}

export function Deployments() {
  const { data, error } = useAnswer<Row[]>(DEPLOYMENTS);
  const { data: list } = useAnswer<AppList>(APPS);
  const [stopping, setStopping] = useState<string | null>(null);
  if (data === undefined) {
    return error === undefined ? <Loading /> : <Notice tone="bad" title="Could not load the deployments."><p>{error.message}</p></Notice>;
  }
  return (
    <>
      <div className="top">
        <div>
          <h1>Deployments</h1>
          <p>{data.length === 0 ? term("Nothing is being deployed. When you change an app, the progress of its deployment appears here.") : `${count(data.length, "deployment is", "deployments are")} running.`}</p>
        </div>
      </div>
      <div className="stack">
        {data.map((row, n) => <Running key={row.id} row={row} apps={list?.apps ?? []} asksPhase={n < MOST_PHASES} onStop={() => setStopping(row.id)} />)}
      </div>
      <Past />
      {stopping !== null && (
        <ChangeDialog title="Stop the deployment?" verb="Stop" run={() => stopDeployment(stopping, true)} done="The deployment has stopped." onClose={() => setStopping(null)}>
          <p>{term("Nothing is rolled back, so apps may be left partially updated.")}</p>
        </ChangeDialog>
      )}
    </>
  );
}
