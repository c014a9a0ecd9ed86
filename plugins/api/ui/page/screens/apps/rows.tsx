/* The rows of the list of apps. Their heights are fixed, so that the list knows which rows are
 * on the screen without drawing them. */
import { memo } from "react";
import type { AppRow } from "../../data/types";
import { Age, Meter } from "../../parts/basics";
import { AppStatusMark, Instances, wordOf } from "../../parts/instances";
import { Named } from "../../parts/names";
import { Link, toApp, toProject } from "../../router";
import { term, terms, titleOf } from "../../text/compose";
import { count, nameOf, sentence } from "../../text/format";
import { withServiceNames } from "../../text/projects";
import { whyText } from "../../text/sentences";
import { bytesUsage, cpuUsage } from "../../text/usage";
import { labelText, type Line } from "./filter";

type AppEntry = Extract<Line, { app: AppRow }>;
type GroupEntry = Extract<Line, { group: string }>;

/* Longer reasons get a second line. */
const isLong = (why: string, isNarrow: boolean) => why.length > (isNarrow ? 30 : 54);

export function heightOf(line: Line, isNarrow: boolean): number {
  if ("group" in line) return 34;
  const { why } = line.app;
  return (isNarrow ? 62 : 44) + (why ? (isLong(why, isNarrow) ? 38 : 19) : 0);
}

function Why({ app, isNarrow }: { app: AppRow; isNarrow: boolean }) {
  return app.why ? <div className={isLong(app.why, isNarrow) ? "why long" : "why"} title={withServiceNames(undefined, app.why)}><Named text={sentence(whyText(app, app.id))} /></div> : null;
}

const COLUMNS: [string, string, string][] = [
  ["", "App", ""],
  ["status", "Status", "wide"],
  ["instances", "Instances", ""],
  ["cpu", "CPU", "wide"],
  ["memory", "Memory", "wide"],
  ["changed", "Changed", "wide num"],
];

export function Heads({ sort, onSort }: { sort: string; onSort: (order: string) => void }) {
  return (
    <thead>
      <tr>
        {COLUMNS.map(([order, title, kind]) => (
          <th key={title} className={`${kind} c-${title.toLowerCase()}`} scope="col" aria-sort={sort === order ? (order === "" ? "ascending" : "descending") : undefined}>
            <button type="button" className={`sort ${sort === order ? "on" : ""}`} onClick={() => onSort(sort === order ? "" : order)}>
              {term(title)}
            </button>
          </th>
        ))}
      </tr>
    </thead>
  );
}

function Used({ part, whole, text }: { part?: number; whole?: number; text: string }) {
  return part === undefined ? (
    <span className="muted">{text}</span>
  ) : (
    <>
      {whole !== undefined && <Meter part={part} whole={whole} />} {text}
    </>
  );
}

interface AppLineProps {
  line: AppEntry;
  index: number;
  height: number;
  onLabel: (label: string) => void;
}

/* Rows that stay on the screen while the list scrolls are not drawn again. */
export const AppLine = memo(function AppLine({ line, index, height, onLabel }: AppLineProps) {
  const { app, isInGroup } = line;
  /* A row shows only the values, and those of Muster's own labels say nothing alone. */
  const labels = Object.entries(app.labels ?? {}).filter(([key]) => !key.startsWith("MUSTER_")).slice(0, 2);
  const isOn = app.running + (app.unknown ?? 0) > 0;
  return (
    <tr aria-rowindex={index} style={{ height }}>
      <td className={isInGroup ? "indent" : ""}>
        <Link className="name" to={toApp(app.id)} title={titleOf(app.id)}>{isInGroup ? nameOf(app.id) : titleOf(app.id).replace(/^\//, "")}</Link>
        {app.containers !== undefined && <span className="label wide" title={`Containers: ${app.containers.join(", ")}`}>pod</span>}
        {labels.map(([key, value]) => (
          <button key={key} type="button" className="label wide" title={terms`Show all apps with ${labelText(key, value)}`} onClick={() => onLabel(labelText(key, value))}>
            {value === "" ? key : value}
          </button>
        ))}
        <div className="narrow">
          <AppStatusMark app={app} />
          <Why app={app} isNarrow />
        </div>
      </td>
      <td className="wide">
        <AppStatusMark app={app} />
        <Why app={app} isNarrow={false} />
      </td>
      <td><Instances app={app} /></td>
      <td className="wide">
        {isOn && <Used part={app.cpus_used} whole={app.cpus_limit} text={cpuUsage(app.cpus_used, app.cpus_limit)} />}
      </td>
      <td className="wide">
        {isOn && <Used part={app.mem_used} whole={app.mem_limit} text={bytesUsage(app.mem_used, app.mem_limit)} />}
      </td>
      <td className="wide num"><Age at={app.changed ?? app.version} /></td>
    </tr>
  );
});

const URGENT = ["failing", "unhealthy", "waiting", "deploying"];

export function GroupLine({ line, index, width, onFold }: { line: GroupEntry; index: number; width: number; onFold: (group: string) => void }) {
  const urgent = line.isClosed ? URGENT.flatMap((s) => {
    const n = line.apps.filter((app) => app.status === s).length;
    return n === 0 ? [] : [`${n} ${wordOf(s).toLowerCase()}`];
  }) : [];
  return (
    <tr className="group" aria-rowindex={index}>
      <td colSpan={width}>
        <button type="button" className="fold" aria-expanded={!line.isClosed} onClick={() => onFold(line.group)}>
          <span className="arrow" aria-hidden="true" />
          {line.apps[0]?.compose_name === undefined ? line.group : line.group.slice(1)}
        </button>
        <Link className="open" to={toProject(line.group)} aria-label={`Open project ${line.group}`}>Open project</Link>
        <Link className="only wide" to={`/apps?group=${encodeURIComponent(line.group)}`} aria-label={terms`Filter by group ${line.group}`}>filter</Link>
        {line.isClosed && <span className="muted">{[count(line.apps.length, term("app")), ...urgent].join(", ")}</span>}
      </td>
    </tr>
  );
}
