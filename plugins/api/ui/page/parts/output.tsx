/* Both output streams of one or more tasks, live. The view scrolls to the newest line until the user scrolls
 * up. Only the lines near the screen are drawn. */
import { type ReactNode, type UIEvent, useEffect, useLayoutEffect, useMemo, useRef, useState } from "react";
import { follow, type Origin, outputUrl } from "../data/output";
import { shortTask } from "../text/format";
import { type Row, type Source, type Stream, withGap, withText } from "../text/output";
import { Line } from "./lines";
import { Menu } from "./menu";

const LINE_HEIGHT = 20;
const PADDING = 10;
/* This many lines above and below the visible lines are drawn too, so that users can
 * select and copy them. */
const SPARE = 150;
const STREAMS: Stream[] = ["stdout", "stderr"];

/* For the names of tasks. Red is left out, because it would look like an error. */
const COLOURS = [4, 2, 5, 3, 6];

const GAPS: Record<string, string> = {
  earlier: "Earlier logs are not shown. Use Download to get all logs that the host still has.",
  missing: "Some lines are missing here. The host deleted them before they could be loaded.",
};

/* By the id of the task. */
type Origins = Record<string, Origin | undefined>;

interface Lines {
  rows: Row[];
  /* For each task that has answered, why its output cannot be read, or "". */
  problems: Record<string, string>;
}

/* Follow both streams of each task. The lines of a task stay when it leaves the list. */
function useLines(tasks: string[], origins: Origins): Lines {
  const [rows, setRows] = useState<Row[]>([]);
  const [problems, setProblems] = useState<Lines["problems"]>({});
  const [followed] = useState(() => new Map<string, (() => void)[]>());
  useEffect(() => {
    const begin = (source: Source) => follow(source, {
      streams: () => [...followed.values()].flat().length || tasks.length * STREAMS.length,
      onText: (text, times) => setRows((old) => withText(old, source, text, times)),
      onGap: () => setRows((old) => withGap(old, source)),
      onProblem: (error) => {
        const text = error?.message ?? "";
        /* Both streams have the same problems, so stdout speaks for the task. */
        if (source.stream === "stdout") setProblems((old) => (old[source.task] === text ? old : { ...old, [source.task]: text }));
      },
    }, origins[source.task]);
    followed.forEach((stops, task) => !tasks.includes(task) && stops.splice(0).forEach((stop) => stop()));
    const fresh = tasks.filter((task) => !followed.get(task)?.length).map((task) => ({ task, stops: STREAMS.map((stream) => begin({ task, stream })) }));
    /* A task that comes back into the list is read anew, so its old lines would stand twice. */
    const back = fresh.map(({ task }) => task).filter((task) => followed.has(task));
    if (back.length > 0) setRows((old) => old.filter((row) => !back.includes(row.task)));
    fresh.forEach(({ task, stops }) => followed.set(task, stops));
  }, [tasks, origins, followed]);
  useEffect(() => () => [...followed.values()].flat().forEach((stop) => stop()), [followed]);
  return { rows, problems };
}

function download(task: string, stream: Stream, origin?: Origin): void {
  Object.assign(document.createElement("a"), { href: outputUrl(task, stream, origin), download: `${shortTask(task)}.${stream}` }).click();
}

interface OutputProps {
  tasks: string[];
  origins: Origins;
  isTall: boolean;
  hasEnded: boolean;
  /* The first part of the bar above the output. */
  tabs: ReactNode;
}

export function Output({ tasks, origins, isTall, hasEnded, tabs }: OutputProps) {
  const { rows, problems } = useLines(tasks, origins);
  const [only, setOnly] = useState("");
  const [search, setSearch] = useState("");
  /* A phone has little room beside the text. */
  const [hasTimes, setTimes] = useState(() => !matchMedia("(max-width: 760px)").matches);
  const [hit, setHit] = useState(0);
  const [isFollowing, setFollowing] = useState(true);
  const [top, setTop] = useState(0);
  const box = useRef<HTMLDivElement>(null);

  const all = useMemo(() => (only === "" ? rows : rows.filter((row) => row.stream === only)), [rows, only]);
  const isMixed = useMemo(() => tasks.length > 1 || rows.some((row) => row.task !== tasks[0]), [rows, tasks]);
  const writers = useMemo(() => [...new Set(rows.map((row) => row.task))], [rows]);
  const width = Math.max(0, ...writers.map((task) => shortTask(task).length));
  const find = search.toLowerCase();
  const hits = useMemo(() => (find === "" ? [] : all.flatMap((row, n) => (row.text.toLowerCase().includes(find) ? [n] : []))), [all, find]);
  const current = hits.length === 0 ? -1 : hits[((hit % hits.length) + hits.length) % hits.length];

  useLayoutEffect(() => {
    const element = box.current;
    if (element !== null && isFollowing) element.scrollTop = element.scrollHeight;
  }, [all, isFollowing]);
  useEffect(() => {
    if (current < 0) return;
    setFollowing(false);
    box.current?.scrollTo({ top: current * LINE_HEIGHT - box.current.clientHeight / 2 });
  }, [current]);

  const onScroll = (event: UIEvent<HTMLDivElement>) => {
    const e = event.currentTarget;
    setTop(Math.floor(e.scrollTop / (LINE_HEIGHT * 50)) * 50);
    setFollowing(e.scrollTop + e.clientHeight >= e.scrollHeight - LINE_HEIGHT);
  };
  /* While following, draw the last lines and ignore the scroll position. That position is
   * updated only after the new lines are drawn. */
  const at = isFollowing ? Math.max(0, all.length - 100) : top;
  const first = Math.max(0, at - SPARE);
  const end = Math.min(all.length, at + SPARE + 100);
  return (
    <div className="card output">
      <div className="tabs">
        {tabs}
        <span className="grow" />
        <select className="chip" aria-label="Stream" value={only} onChange={(e) => setOnly(e.target.value)}>
          <option value="">Both streams</option>
          {STREAMS.map((stream) => <option key={stream}>{stream}</option>)}
        </select>
        {rows.some((row) => row.at) && <button type="button" className={hasTimes ? "chip on" : "chip"} aria-pressed={hasTimes} onClick={() => setTimes(!hasTimes)}>Timestamps</button>}
        <input type="search" aria-label="Search logs" placeholder="Search" value={search} onChange={(e) => { setSearch(e.target.value); setHit(0); }} onKeyDown={(e) => e.key === "Enter" && setHit(hit + (e.shiftKey ? -1 : 1))} />
        {find !== "" && <span className="muted">{hits.length === 0 ? "no matches" : `${hits.indexOf(current) + 1} of ${hits.length}`}</span>}
        <Menu label="Download" items={tasks.flatMap((task) => STREAMS.map((stream) => ({ text: `${stream} of ${shortTask(task)}`, act: () => download(task, stream, origins[task]) })))}>Download</Menu>
        {hasEnded ? (
          <span className="muted">Exited</span>
        ) : (
          <button type="button" className={`status follow ${isFollowing ? "good" : "off"}`} aria-pressed={isFollowing} onClick={() => setFollowing(!isFollowing)}>
            {isFollowing ? "Following" : "Follow"}
          </button>
        )}
      </div>
      <div className={`log ${isTall ? "tall" : ""}`} ref={box} onScroll={onScroll} tabIndex={0} role="log" aria-live="off" aria-label="Logs">
        {tasks.filter((task) => problems[task]).map((task) => <p key={task} className="hint">{isMixed && `${shortTask(task)}: `}{problems[task]}</p>)}
        {all.length + tasks.length === 0 && <p className="hint">There are no running or recently exited tasks.</p>}
        {all.length === 0 && tasks.length > 0 && tasks.every((task) => problems[task] === "") && <p className="hint">No logs{only !== "" && ` on ${only}`}{!hasEnded && " yet"}.</p>}
        <div style={{ paddingTop: first * LINE_HEIGHT, height: all.length * LINE_HEIGHT + (all.length > 0 ? PADDING : 0) }}>
          {all.slice(first, end).map((row, n) => (
            <Line key={first + n} line={GAPS[row.kind] ?? row.text} find={find} isHit={first + n === current} at={hasTimes ? row.at : undefined}
              from={isMixed ? shortTask(row.task).padEnd(width) : undefined} colour={COLOURS[writers.indexOf(row.task) % COLOURS.length]} kind={row.kind in GAPS ? "gap" : row.stream} />
          ))}
        </div>
      </div>
    </div>
  );
}
