/* Tabs that show the inside of tasks: their output, and the files and a shell of one task. */
import { useState } from "react";
import type { Origin } from "../data/output";
import { useRole } from "../data/people";
import type { SomeTask } from "../data/partial";
import { Files } from "./files";
import { Output } from "./output";
import { hasEnded } from "./tasks";
import { Shell } from "./terminal";
import { term } from "../text/compose";

const TABS = [
  ["output", "Logs"],
  ["files", "Files"],
  ["shell", "Terminal"],
] as const;

export type Tab = (typeof TABS)[number][0];

interface Props {
  task: SomeTask;
  /* The tasks whose output is shown together. Missing: only `task`. */
  together?: SomeTask[];
  origin?: Origin;
  isTall?: boolean;
  onTab?: (tab: Tab) => void;
}

export function Inside({ task, together, origin, isTall = false, onTab }: Props) {
  const [chosen, setTab] = useState<Tab>("output");
  const tab = together === undefined ? chosen : "output";
  const has = { output: true, files: useRole("deployer"), shell: useRole("operator") && task.state === "running" };
  const bar = (
    <span role="tablist" aria-label={term("Task details")}>
      {TABS.filter(([name]) => has[name]).map(([name, text]) => (
        <button key={name} type="button" role="tab" aria-selected={tab === name} onClick={() => { setTab(name); onTab?.(name); }}>{text}</button>
      ))}
    </span>
  );
  if (tab === "files") return <Files key={task.id} task={task.id} tabs={bar} />;
  if (tab === "shell") return <Shell key={task.id} task={task.id} isTall={isTall} tabs={bar} instead={hasEnded(task) ? <span className="muted">This instance has exited.</span> : undefined} />;
  const tasks = together ?? [task];
  return <Output key={together ? "" : task.id} tasks={tasks.map((t) => t.id)} origins={{ [task.id]: origin }} isTall={isTall} hasEnded={tasks.every(hasEnded)} tabs={bar} />;
}
