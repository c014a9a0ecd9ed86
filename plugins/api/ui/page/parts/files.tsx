/* The files in a task's sandbox. */
import { type ReactNode, useState } from "react";
import { inUrl } from "../data/changes";
import { downloadUrl } from "../data/output";
import { useAnswer } from "../data/store";
import type { FileList } from "../data/types";
import { Age, Loading } from "./basics";
import { term } from "../text/compose";
import { size } from "../text/format";

export function Files({ task, tabs }: { task: string; tabs: ReactNode }) {
  const [path, setPath] = useState("");
  const { data, error } = useAnswer<FileList>(`/muster/tasks${inUrl(`/${task}`)}/files?path=${encodeURIComponent(path)}`);
  const below = (name: string) => (path === "" ? name : `${path}/${name}`);
  const parts = path.split("/").filter((part) => part !== "");
  return (
    <section className="card">
      <div className="tabs">
        {tabs}
        <span className="grow" />
        <span>
          <button type="button" className="quiet" onClick={() => setPath("")}>{term("sandbox")}</button>
          {parts.map((part, n) => (
            <span key={n}> / <button type="button" className="quiet" onClick={() => setPath(parts.slice(0, n + 1).join("/"))}>{part}</button></span>
          ))}
        </span>
      </div>
      {error !== undefined && <p className="pad muted">{error.message}</p>}
      {data === undefined && error === undefined && <Loading />}
      {data !== undefined && data.entries.length === 0 && <p className="pad muted">This directory is empty.</p>}
      <table>
        <tbody>
          {(data?.entries ?? []).map((entry) => (
            <tr key={entry.name}>
              <td className="flexible">
                {entry.type === "dir" ? (
                  <button type="button" className="quiet name mono" onClick={() => setPath(below(entry.name))}>{entry.name}/</button>
                ) : entry.type === "file" ? (
                  <a className="mono" href={downloadUrl(task, below(entry.name))} download>{entry.name}</a>
                ) : (
                  <span className="mono muted">{entry.name}</span>
                )}
              </td>
              <td className="num">{entry.type === "file" ? size(entry.size) : ""}</td>
              <td className="num wide muted"><Age at={entry.modified} suffix=" ago" /></td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
