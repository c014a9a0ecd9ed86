/* One host: its resources, its attributes and its tasks, and the buttons that drain
 * it. */
import { useState } from "react";
import { drainNode, reactivateNode } from "../data/changes";
import { useAnswer } from "../data/store";
import type { Node as NodeRow, NodePage, VolumeList } from "../data/types";
import { VOLUMES } from "../data/volumes";
import { Age, Empty, Loading, Notice, Status, type Tone } from "../parts/basics";
import { ChangeDialog } from "../parts/dialog";
import { HistoryCard } from "../parts/history";
import { For } from "../parts/role";
import { StatsCard } from "../parts/stats";
import { TaskTable } from "../parts/tasks";
import { VolumeTable } from "../parts/volumes";
import { Link } from "../router";
import { term, terms } from "../text/compose";
import { count, exactMoment, number, sentence, size } from "../text/format";
import { amountsText } from "../text/sentences";
import { NODE_WORDS, NodeMeters, runtimesText } from "./Cluster";

function Drain({ node, onClose }: { node: NodeRow; onClose: () => void }) {
  return (
    <ChangeDialog title={`Drain ${node.hostname}?`} verb="Drain" run={() => drainNode(node.id)} done={`${node.hostname} is being drained.`} onClose={onClose}>
      <p>{node.tasks === 0 ? term("No tasks are running here, and none will start.") : `${count(node.tasks, term("task"))} will leave this host, and none will start here.`}</p>
      <p className="muted">{term("New instances of your apps start on other hosts first. The old instances are stopped when enough others are healthy.")}</p>
      <p className="muted">An instance with a persistent volume moves only with <code>muster node drain --move-volumes</code>. Otherwise, the drain waits as long as the {term("app")} needs that instance. At the drain&apos;s deadline, by default in one hour, all remaining tasks are stopped.</p>
    </ChangeDialog>
  );
}

function Reactivate({ node, onClose }: { node: NodeRow; onClose: () => void }) {
  return (
    <ChangeDialog title={`Reactivate ${node.hostname}?`} verb="Reactivate" run={() => reactivateNode(node.id)} done={terms`${node.hostname} accepts tasks again.`} onClose={onClose}>
      <p>{node.status === "draining" ? term("The tasks that are still here stay, and new ones can start.") : term("New tasks can start on this host again.")}</p>
    </ChangeDialog>
  );
}

function Actions({ node }: { node: NodeRow }) {
  const [isAsking, setAsking] = useState(false);
  const Question = node.deactivated ? Reactivate : Drain;
  return (
    <div className="actions">
      <For least="admin"><button type="button" onClick={() => setAsking(true)}>{node.deactivated ? "Reactivate" : "Drain"}</button></For>
      {isAsking && <Question node={node} onClose={() => setAsking(false)} />}
    </div>
  );
}

/* A notice if the host is drained, deactivated or in trouble. */
function State({ node, tone }: { node: NodeRow; tone: Tone }) {
  switch (node.status) {
    case "draining":
      return (
        <Notice title={`${node.hostname} is being drained: ${count(node.tasks, term("task"))} left.`}>
          <p>{term("The list shows what each task waits for.")}</p>
          {node.drain_deadline && <p>{term("Tasks")} still running at {exactMoment(node.drain_deadline)} are stopped. Volumes keep their data.</p>}
        </Notice>
      );
    case "drained":
      return <Notice tone="good" title={`${node.hostname} is drained.`}><p>{term("No tasks are running here, and none will start. You can switch the host off.")}</p></Notice>;
    case "deactivated":
      return <Notice title={terms`${node.hostname} is not accepting new tasks.`}><p>An operator has deactivated it.</p></Notice>;
    default:
      return node.why ? <Notice tone={tone} title={`${node.hostname} ${node.status === "away" ? "cannot be reached" : term("is not accepting new tasks")}.`}><p>{sentence(node.why)}</p></Notice> : null;
  }
}

function Volumes({ node }: { node: NodeRow }) {
  const volumes = useAnswer<VolumeList>(VOLUMES).data?.volumes.filter((v) => v.node === node.id) ?? [];
  return volumes.length === 0 ? null : <VolumeTable volumes={volumes} without="host" />;
}

export function Node({ id }: { id: string }) {
  const { data: node, error } = useAnswer<NodePage>(`/muster/nodes/${encodeURIComponent(id)}`);
  if (node === undefined) {
    if (error === undefined) return <Loading />;
    return error.status === 404 ? (
      <Empty title="This host is not in the cluster"><p>Its agent may be unreachable, or may have registered again with a different ID. <Link to="/cluster">Show all hosts</Link>.</p></Empty>
    ) : (
      <Notice tone="bad" title="Could not load the host."><p>{error.message}</p></Notice>
    );
  }
  const [tone, word] = NODE_WORDS[node.status] ?? ["off", node.status];
  const tasks = node.task_list ?? [];
  const facts: [string, string][] = [
    ["Offered to frameworks", amountsText(node.offered ?? {}) || "nothing at the moment"],
    ["Address", `${node.ip ?? ""}:${node.port ?? ""}`],
    ["Version", node.version ?? ""],
    ["Runtimes", runtimesText(node)],
    ["Capacity", amountsText(node.total)],
    ["Reserved", amountsText(node.reserved)],
    ["Free memory", node.mem_available === undefined ? "" : size(node.mem_available)],
    ["GPUs", node.total.gpus ? number(node.total.gpus) : ""],
    ...Object.entries(node.attributes ?? {}),
  ];
  return (
    <>
      <div className="top">
        <div>
          <nav className="crumbs" aria-label="Breadcrumb"><Link to="/cluster">Cluster</Link></nav>
          <h1>{node.hostname} <Status tone={tone}>{word}</Status></h1>
        </div>
        <span className="grow" />
        <Actions node={node} />
      </div>
      <State node={node} tone={tone} />
      <div className="two">
        <div className="stack">
          <StatsCard of={{ host: node.hostname }} />
          <div className="card">
            {tasks.length === 0 ? <Empty title={term("No tasks")}><p>{node.status === "active" ? "This host is free. New instances can start here." : "Nothing runs on this host."}</p></Empty> : <TaskTable tasks={tasks} shows="app" />}
            {node.tasks > tasks.length && <p className="muted pad">{count(node.tasks - tasks.length, term("more task"))} not shown.</p>}
          </div>
          <Volumes node={node} />
          <HistoryCard of={{ host: node.hostname }} limit={8} />
        </div>
        <section className="card pad">
          <h2>Usage</h2>
          <NodeMeters node={node} />
          <dl className="facts">
            {facts.filter(([, text]) => text !== "").map(([name, text]) => <div key={name}><dt>{name}</dt><dd>{text}</dd></div>)}
            {node.registered && <div><dt>Registered</dt><dd><Age at={node.registered} suffix=" ago" /></dd></div>}
          </dl>
        </section>
      </div>
    </>
  );
}
