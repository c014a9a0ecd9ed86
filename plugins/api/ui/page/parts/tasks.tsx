/* Tables of tasks, with the same words for their states everywhere. */
import { Fragment } from "react";
import type { SomeVersion } from "../data/partial";
import type { ProjectRelease, ServiceInstance, TaskRow } from "../data/types";
import { Link, toNode, toRunOfTask, toTask } from "../router";
import { speaksCompose, term, titleOf } from "../text/compose";
import { moment, sentence, shortTask } from "../text/format";
import { releaseOf } from "../text/projects";
import { Age, Status, type Tone } from "./basics";
import { Named } from "./names";

const STATES: Record<string, [Tone, string]> = {
  staging: ["busy", "Starting"],
  starting: ["busy", "Starting"],
  running: ["good", "Running"],
  killing: ["off", "Stopping"],
  finished: ["off", "Finished"],
  killed: ["off", "Stopped"],
  failed: ["bad", "Failed"],
  error: ["bad", "Rejected"],
  lost: ["bad", "Lost"],
  dropped: ["bad", "Lost"],
  gone: ["bad", "Lost"],
  gone_by_operator: ["bad", "Lost"],
  unreachable: ["bad", "Unreachable"],
  unknown: ["off", "Unknown"],
};

export const stateTone = (state: string): Tone => STATES[state]?.[0] ?? "off";
export const stateWord = (state: string): string => (state === "finished" && speaksCompose() ? "Exited" : STATES[state]?.[1] ?? state);
export const hasEnded = (task: Pick<TaskRow, "state">): boolean => /finished|killed|failed|error|lost|dropped|gone/.test(task.state);

export function TaskStatus({ task }: { task: TaskRow }) {
  let [tone, word]: [Tone, string] = [stateTone(task.state), stateWord(task.state)];
  if (task.state === "running" && task.healthy === true) word = "Healthy";
  if (task.state === "running" && task.healthy === false) [tone, word] = ["bad", "Unhealthy"];
  /* The task runs, but has not passed a health check yet. */
  if (task.state === "running" && task.healthy === undefined && task.why) tone = "busy";
  return <Status tone={tone}>{word}</Status>;
}

export function HostAndPorts({ task }: { task: TaskRow }) {
  /* The ports of a task that has ended may belong to another task. */
  const ports = hasEnded(task) ? [] : task.ports ?? [];
  return (
    <>
      {task.node ? <Link to={toNode(task.node)}>{task.host ?? task.node}</Link> : task.host}
      {ports.slice(0, 3).map((port, n) => (
        /* The link works only if the app speaks HTTP. The page cannot know the app's
         * protocol, so every port is a link. */
        <Fragment key={port}>{n > 0 && " "}<a className="port" href={`http://${task.host ?? ""}:${port}/`} target="_blank" rel="noreferrer" title="Open in a new tab">:{port}</a></Fragment>
      ))}
      {ports.length > 3 && <span className="muted"> +{ports.length - 3}</span>}
    </>
  );
}

interface TableProps {
  tasks: TaskRow[];
  /* What the table shows about each task. The page of an app uses "host" (host and
   * version). The page of a host uses "app". The page of a framework uses "only host",
   * because its tasks have no versions. */
  shows: "host" | "app" | "only host";
  versions?: SomeVersion[];
  /* For a Compose service, the table shows these in place of the versions. */
  releases?: ProjectRelease[];
  /* Missing: no host sends traffic to these tasks. */
  traffic?: ServiceInstance[];
}

/* The task's own reason, if it has one, also explains why it gets no traffic. */
function Traffic({ task, instance }: { task: TaskRow; instance?: ServiceInstance }) {
  if (instance === undefined) return null;
  if (instance.state === "up") return <span className="traffic">receives traffic</span>;
  return (
    <>
      {instance.state !== "unknown" && <span className="traffic">no traffic</span>}
      {!task.why && <div className="why">{instance.why}</div>}
    </>
  );
}

/* The number of the version that the task runs, or else its time. */
export function versionOf(task: TaskRow, versions: SomeVersion[] = []): string {
  return String(versions.find((v) => v.version === task.version)?.number ?? (task.version ? moment(task.version) : ""));
}

function Owner({ task }: { task: TaskRow }) {
  if (task.job !== undefined) return <Link to={toRunOfTask(task.job, task.id)}><span className="muted">job</span> {titleOf(task.job)}</Link>;
  return task.app ? <Link to={`/apps${task.app}`}>{titleOf(task.app)}</Link> : <>{task.framework}</>;
}

export function TaskTable({ tasks, shows, versions, releases, traffic }: TableProps) {
  return (
    <table>
      <thead>
        <tr>
          <th scope="col">{shows === "host" ? "Instance" : term("Task")}</th>
          <th scope="col">Status</th>
          <th scope="col" className="wide">{shows === "app" ? term("App or job") : "Host"}</th>
          {shows === "host" && <th scope="col" className="wide">{releases ? "Release" : "Version"}</th>}
          <th scope="col" className="num">Age</th>
        </tr>
      </thead>
      <tbody>
        {tasks.map((task) => (
          <tr key={task.id}>
            <td>
              <Link className="mono name" to={toTask(task.id)} title={speaksCompose() ? undefined : task.id}>{shortTask(task.id)}</Link>
              {task.canary && <span className="label canary" title="Runs the new version alongside the old instances.">canary</span>}
              {task.job !== undefined && <div className={shows === "app" ? "narrow why" : "why"}><Owner task={task} /></div>}
              {shows !== "app" && <div className="narrow why"><HostAndPorts task={task} /></div>}
            </td>
            <td className="flexible">
              <span className="beside-status"><TaskStatus task={task} /></span>
              <Traffic task={task} instance={traffic?.find((one) => one.task === task.id)} />
              {task.why && <div className="why"><Named text={sentence(task.why)} /></div>}
            </td>
            <td className="wide">{shows !== "app" ? <HostAndPorts task={task} /> : <Owner task={task} />}</td>
            {shows === "host" && <td className="wide muted">{releases ? releaseOf(releases, task.app ?? "", task.version)?.number : versionOf(task, versions)}</td>}
            <td className="num"><Age at={task.started ?? task.staged} /></td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
