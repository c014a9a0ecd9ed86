/* The output of all services and jobs of a project in one list, and a terminal in one service. */
import { useState } from "react";
import { jobUrl } from "../../data/jobs";
import type { Origin } from "../../data/output";
import { useAnswer, useAnswers } from "../../data/store";
import type { SomeTask } from "../../data/partial";
import type { JobPage, TaskList } from "../../data/types";
import { Empty, Loading } from "../../parts/basics";
import { Output } from "../../parts/output";
import { hasEnded } from "../../parts/tasks";
import { Shell } from "../../parts/terminal";
import { go, toProject, usePlace } from "../../router";
import { pathOfJob } from "../../text/compose";
import { count, nameOf, shortTask } from "../../text/format";
import { nameIn } from "../../text/projects";

/* Each task costs two requests for every look at its output. */
const MOST_TOGETHER = 20;

type Speaker = SomeTask & { origin?: Origin };

const tasksUrl = (path: string) => `/muster/tasks?app=${encodeURIComponent(path)}`;

/* The last task of a service that has crashed or was stopped says most about it. */
function speakersOf(tasks: SomeTask[]): Speaker[] {
  const live = tasks.filter((task) => !hasEnded(task) && task.state !== "staging");
  return live.length > 0 ? live : tasks.filter(hasEnded).sort((a, b) => (a.ended ?? "").localeCompare(b.ended ?? "")).slice(-1);
}

/* The last attempt of each active run, or else of the last run. */
function speakersOfJob({ activeRuns, lastRun }: JobPage): Speaker[] {
  const runs = activeRuns.length > 0 || !lastRun ? activeRuns : [lastRun];
  return runs.flatMap(({ tasks, frameworkId: framework }) =>
    tasks.slice(-1).map(({ id, state, agentId: node }) => ({ id, state: state.toLowerCase(), origin: node && framework ? { node, framework } : undefined })));
}

export function Logs({ id, apps, jobs }: { id: string; apps: string[]; jobs: string[] }) {
  const chosen = usePlace().query.get("of") ?? "";
  const isChosen = (path: string) => chosen === "" || path === chosen;
  const paths = [...new Set([...apps, ...jobs.map(pathOfJob)])];
  const ofApps = useAnswers<TaskList>(apps.filter(isChosen).map((app) => `${tasksUrl(app)}&ended=true`));
  const ofJobs = useAnswers<JobPage>(jobs.filter((job) => isChosen(pathOfJob(job))).slice(0, MOST_TOGETHER).map(jobUrl));
  const answers = [...ofApps, ...ofJobs];
  const speakers = [...ofApps.map(({ data }) => speakersOf(data?.tasks ?? [])), ...ofJobs.map(({ data }) => (data ? speakersOfJob(data) : []))];
  /* Each service gets its first instance into the list before any gets its second. */
  const all = speakers.flatMap((own) => own.map((task, rank) => ({ task, rank }))).sort((a, b) => a.rank - b.rank).map(({ task }) => task);
  const tasks = all.slice(0, MOST_TOGETHER);
  const error = answers.find((answer) => answer.error)?.error;
  const choice = (
    <select className="chip" aria-label="Service" value={chosen} onChange={(e) => go(`${toProject(id, "logs")}&of=${encodeURIComponent(e.target.value)}`, true)}>
      <option value="">All services</option>
      {paths.map((path) => <option key={path} value={path}>{nameIn(id, path)}</option>)}
    </select>
  );
  if (answers.length > 0 && answers.every((answer) => !answer.data && !answer.error)) return <Loading />;
  return (
    <>
      <Output key={chosen} tasks={tasks.map((task) => task.id)} origins={Object.fromEntries(tasks.map((task) => [task.id, task.origin]))} isTall hasEnded={tasks.every(hasEnded)} tabs={choice} />
      {error && <p className="problem" role="alert">{error.message}</p>}
      {all.length > tasks.length && <p className="hint">{count(all.length - tasks.length, "more instance is", "more instances are")} not shown. Choose a service, or open its screen.</p>}
    </>
  );
}

export function ServiceTerminal({ app }: { app: string }) {
  const { data, error } = useAnswer<TaskList>(tasksUrl(app));
  /* The terminal stays with its instance, so that no command goes to another one. */
  const [task, setTask] = useState<string>();
  const running = data?.tasks.find((one) => one.state === "running")?.id;
  if (task === undefined && running !== undefined) setTask(running);
  if (task === undefined) return data ?? error ? <Empty title={`No instance of ${nameOf(app)} is running`}><p>{error?.message}</p></Empty> : <Loading />;
  const isGone = data?.tasks.some((one) => one.id === task && one.state === "running") === false;
  const next = running === undefined ? <span className="muted">No instance is running.</span> : <button type="button" className="quiet" onClick={() => setTask(running)}>Connect to {shortTask(running)}</button>;
  return <Shell key={task} task={task} isTall tabs={<span className="name">Terminal in {shortTask(task)}</span>} instead={isGone ? next : undefined} />;
}
