/* Deployments that run now. */
import { useState } from "react";
import { APPS } from "../data/apps";
import { stopDeployment } from "../data/changes";
import { useAnswer } from "../data/store";
import type { AppList, AppRow, Deployment } from "../data/types";
import { Age, Empty, Loading, Notice } from "../parts/basics";
import { ChangeDialog } from "../parts/dialog";
import { Steps } from "../parts/steps";
import { Link, toApp } from "../router";
import { count } from "../text/format";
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
}

export const DEPLOYMENTS = "/v2/deployments?embed=waitingFor";

function toDeployment(row: Row): Deployment {
  return {
    id: row.id,
    step: row.currentStep,
    why: row.waitingFor,
    steps: row.steps.map((s) => ({ actions: s.actions.map((a) => ({ action: a.action ?? a.type ?? "", app: targetOf(a) })) })),
  };
}

const SHOWN = 5;

/* The apps of the running step that are not ready, each with its own reason. The server's
 * waitingFor names only one of these apps. */
function Unready({ apps }: { apps: AppRow[] }) {
  return (
    <>
      {apps.slice(0, SHOWN).map((app) => <div key={app.id} className="why"><Link to={toApp(app.id)}>{app.id}</Link>: {ownReason(app.why ?? "")}</div>)}
      {apps.length > SHOWN && <div className="why">and {count(apps.length - SHOWN, "more app")}</div>}
    </>
  );
}

function unreadyOf(row: Row, apps: AppRow[]): AppRow[] {
  const inStep = new Set(row.steps[row.currentStep - 1]?.actions.map(targetOf));
  return apps.filter((app) => inStep.has(app.id) && app.status !== "running" && ownReason(app.why ?? "") !== "");
}

function Progress({ row, apps }: { row: Row; apps: AppRow[] }) {
  const unready = unreadyOf(row, apps);
  const deployment = toDeployment(row);
  return <Steps deployment={unready.length > 0 ? { ...deployment, why: null } : deployment}><Unready apps={unready} /></Steps>;
}

function Affected({ ids }: { ids: string[] }) {
  return <h2>{ids.slice(0, 6).map((id) => <Link key={id} to={toApp(id)}>{id}</Link>)}{ids.length > 6 && ` and ${ids.length - 6} more`}</h2>;
}

type Question = { id: string; isForced: boolean };

export function Deployments() {
  const { data, error } = useAnswer<Row[]>(DEPLOYMENTS);
  const { data: list } = useAnswer<AppList>(APPS);
  const [question, setQuestion] = useState<Question | null>(null);
  if (data === undefined) {
    return error === undefined ? <Loading /> : <Notice tone="bad" title="The deployments cannot be shown."><p>{error.message}</p></Notice>;
  }
  return (
    <>
      <div className="top">
        <div>
          <h1>Deployments</h1>
          {data.length > 0 && <p>{count(data.length, "deployment")} running.</p>}
        </div>
      </div>
      {data.length === 0 && (
        <Empty title="Nothing is being deployed">
          <p>Every change of an app is a deployment. While one runs, it shows its steps here, and you can roll it back.</p>
          <p><Link to="/apps">Show all apps</Link></p>
        </Empty>
      )}
      <div className="stack">
        {data.map((row) => (
          <section key={row.id} className="card pad deployment">
            <div className="over">
              <Affected ids={[...row.affectedApps, ...(row.affectedPods ?? [])]} />
              <span className="muted">began <Age at={row.version} suffix=" ago" /></span>
              <span className="grow" />
              <span className="together">
                <button type="button" onClick={() => setQuestion({ id: row.id, isForced: false })}>Roll back</button>
                <button type="button" onClick={() => setQuestion({ id: row.id, isForced: true })}>Stop</button>
              </span>
            </div>
            <Progress row={row} apps={list?.apps ?? []} />
          </section>
        ))}
      </div>
      {question !== null && (
        <ChangeDialog title={question.isForced ? "Stop the deployment?" : "Roll back the deployment?"} verb={question.isForced ? "Stop" : "Roll back"} run={() => stopDeployment(question.id, question.isForced)} done={question.isForced ? "The deployment has stopped." : "The deployment is being rolled back."} onClose={() => setQuestion(null)}>
          <p>{question.isForced ? "All apps stay as they are at this moment, perhaps half changed." : "A new deployment returns every app that this deployment changes to its previous version."}</p>
        </ChangeDialog>
      )}
    </>
  );
}
