/* Tabs that show the inside of a task: its output, its files, and a shell. */
import { useState } from "react";
import type { TaskRow } from "../data/types";
import { Files } from "./files";
import { Output } from "./output";
import { hasEnded } from "./tasks";
import { Shell } from "./terminal";

const TABS = [
  ["stdout", "Output"],
  ["stderr", "Errors"],
  ["files", "Files"],
  ["shell", "Terminal"],
] as const;

export function Inside({ task, isTall = false }: { task: TaskRow; isTall?: boolean }) {
  const [tab, setTab] = useState<(typeof TABS)[number][0]>("stdout");
  const bar = (
    <span role="tablist" aria-label="Inside the task">
      {TABS.filter(([name]) => name !== "shell" || task.state === "running").map(([name, text]) => (
        <button key={name} type="button" role="tab" aria-selected={tab === name} onClick={() => setTab(name)}>{text}</button>
      ))}
    </span>
  );
  if (tab === "files") return <Files task={task.id} tabs={bar} />;
  if (tab === "shell") return <Shell task={task.id} isTall={isTall} tabs={bar} />;
  return (
    <Output key={tab} task={task.id} stream={tab} isTall={isTall} hasEnded={hasEnded(task)} tabs={bar} />
  );
}
