/* The dialog that stops, starts, restarts, rolls back or deletes a project. It shows the leader's
 * plan, and cannot be confirmed before that. */
import { useContext, useEffect, useState } from "react";
import { Failed } from "../../data/http";
import { giveOrder, planOrder, type Order } from "../../data/projects";
import type { ProjectPlan, Step } from "../../data/types";
import { GroupApplyNote } from "../../parts/applied";
import { Changes } from "../../parts/changes";
import { ChangeDialog, TypeToConfirm } from "../../parts/dialog";
import { Named, ShownProject } from "../../parts/names";
import { go } from "../../router";
import { nameOf, sentence } from "../../text/format";
import { differencesOf, isVisible, stepLine } from "../../text/projects";

const WORDS: Record<Order["action"], [verb: string, done: string, effect: string]> = {
  stop: ["Stop", "stopped", "Data is kept. Starting again restores the same number of instances."],
  start: ["Start", "started", "Services start with their existing data and their previous number of instances."],
  restart: ["Restart", "restarted", "New instances replace the running ones. A service with a writable volume stops first."],
  rollback: ["Roll back", "rolled back", "Services and jobs return to their definitions from that release. Data in volumes is not rolled back."],
  variables: ["Deploy", "deployed", "Only stored variables change. Running services that use a new value are replaced, and jobs get it at their next run. You can roll this release back."],
  delete: ["Delete", "deleted", "This removes the project with its own volumes. To keep everything, stop it instead."],
};

export function StepList({ project, steps, hasDetails }: { project: string; steps: Step[]; hasDetails: boolean }) {
  return steps.length === 0 ? null : (
    <ul className="affected" aria-label="Changes" tabIndex={0}>
      {steps.map((step, n) => <li key={n}>{stepLine(project, step)}{hasDetails && step.action === "update" && differencesOf(step).length > 0 && <Changes changes={differencesOf(step)} />}</li>)}
    </ul>
  );
}

export function OrderDialog({ id, order, onClose }: { id: string; order: Order; onClose: () => void }) {
  const [answer, setAnswer] = useState<ProjectPlan | Error>();
  const [typed, setTyped] = useState("");
  const [attempt, setAttempt] = useState(0);
  const [isForced, setForced] = useState(false);
  useEffect(() => void planOrder(id, order, isForced).then(setAnswer, setAnswer), [id, order, attempt, isForced]);
  const plan = answer instanceof Error ? undefined : answer;
  const [verb, done, effect] = WORDS[order.action];
  const name = nameOf(order.services?.[0] ?? id);
  const isCompose = useContext(ShownProject)?.compose;
  const deletes = order.action === "delete";
  const run = async (cancels: boolean) => {
    try {
      if (plan !== undefined) await giveOrder(id, order, plan, isForced, cancels);
    } catch (error) {
      const fresh = error instanceof Failed && error.status === 409 ? await planOrder(id, order, isForced) : plan;
      if (fresh?.newest === plan?.newest) throw error;
      setAnswer(fresh);
      throw new Failed(409, "The project has changed since this dialog opened, so nothing was done. Review the changes, and confirm if you still want them.");
    }
  };
  return (
    <ChangeDialog title={`${verb} ${name}${order.release === undefined ? "" : ` to release ${order.release}`}?`} verb={isForced ? `Force ${verb.toLowerCase()}` : verb} isGrave={deletes || order.action === "stop"} locked="this project"
      isReady={plan?.changed === true && (!deletes || typed === name)} run={run} done={`${name} is being ${done}.`} onDone={() => deletes && go("/projects")} onClose={onClose}>
      <p>{effect}</p>
      {answer === undefined && <p role="status">Checking what this would change…</p>}
      {answer instanceof Error && <p className="problem" role="alert">{sentence(answer.message)} <button type="button" className="quiet" onClick={() => setAttempt(attempt + 1)}>Retry</button></p>}
      {deletes && !isForced && answer instanceof Failed && answer.status === 409 && <button type="button" onClick={() => setForced(true)}>Preview force delete</button>}
      {answer instanceof Error && order.action === "rollback" && <p className="hint">The equivalent CLI command is <code>{isCompose ? `muster compose -p ${id.slice(1)} rollback` : `muster app rollback ${id.slice(1)}`} {order.release}</code>.</p>}
      {plan?.changed === false && <p role="status"><b>This would change nothing.</b></p>}
      <StepList project={id} steps={plan?.steps.filter(isVisible) ?? []} hasDetails={order.action === "rollback"} />
      {plan?.kept !== undefined && plan.kept.length > 0 && <ul className="affected why" aria-label="What is kept" tabIndex={0}>{plan.kept.map(({ text }, n) => <li key={n}><Named text={text} /></li>)}</ul>}
      {plan?.warnings?.map((text) => <p key={text} className="problem"><Named text={text} /></p>)}
      {order.action === "stop" && <GroupApplyNote group={id} deed="starts it again" />}
      {order.action === "rollback" && <GroupApplyNote group={id} deed="overwrites this rollback" />}
      {deletes && <TypeToConfirm name={name} typed={typed} onChange={setTyped} />}
    </ChangeDialog>
  );
}
