/* Both output streams of one or more tasks, live. The view scrolls to the newest line until the user scrolls
 * up. Only the lines near the screen are drawn. */
import { type ReactNode, type UIEvent, useEffect, useLayoutEffect, useMemo, useRef, useState } from "react";
import { follow, type Origin, outputUrl } from "../data/output";
import { term } from "../text/compose";
import { shortTask } from "../text/format";
import { type Row, type Source, type Stream, withGap, withText } from "../text/output";
import { Line } from "./lines";
import { Menu } from "./menu";
import { useMedia } from "./window";

const LINE_HEIGHT = 20;
const PADDING = 10;
/* This many lines above and below the visible lines are drawn too, so that users can
 * select and copy them. */
const SPARE = 150;
/* Wrapped lines have no fixed height. So a phone draws two pages of this many lines, and has buttons for the others. */
const PAGE = 250;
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
  const wraps = useMedia("(max-width: 760px)");
  /* A phone has little room beside the text. */
  const [hasTimes, setTimes] = useState(!wraps);
  const [hit, setHit] = useState(0);
  const [isFollowing, setFollowing] = useState(true);
  const [top, setTop] = useState(0);
  /* While wrapped lines are not followed: the first line that is drawn, and a line to scroll to. */
  const [page, setPage] = useState<{ first: number; shows?: number }>({ first: 0 });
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
  }, [all, isFollowing, wraps]);
  useEffect(() => {
    if (current < 0) return;
    setFollowing(false);
    if (wraps) setPage({ first: Math.max(0, current - PAGE), shows: current });
    else box.current?.scrollTo({ top: current * LINE_HEIGHT - box.current.clientHeight / 2 });
  }, [current, wraps]);
  useLayoutEffect(() => {
    const line = page.shows === undefined ? undefined : box.current?.querySelector(".drawn")?.children[page.shows - page.first];
    if (line instanceof HTMLElement) box.current?.scrollTo({ top: line.offsetTop - box.current.clientHeight / 2 });
  }, [page]);

  /* While following, draw the last lines and ignore the scroll position. That position is
   * updated only after the new lines are drawn. */
  const at = isFollowing ? Math.max(0, all.length - 100) : top;
  const lastPage = Math.max(0, all.length - PAGE);
  const first = !wraps ? Math.max(0, at - SPARE) : isFollowing ? lastPage : Math.min(page.first, lastPage);
  const end = Math.min(all.length, wraps ? first + 2 * PAGE : at + SPARE + 100);
  const setFollows = (follows: boolean) => {
    if (isFollowing && !follows) setPage({ first });
    setFollowing(follows);
  };
  const turnAt = (line: number) => {
    setFollowing(false);
    setPage({ first: Math.max(0, line - PAGE), shows: line });
  };
  const onScroll = (event: UIEvent<HTMLDivElement>) => {
    const e = event.currentTarget;
    setTop(Math.floor(e.scrollTop / (LINE_HEIGHT * 50)) * 50);
    setFollows(e.scrollTop + e.clientHeight >= e.scrollHeight - LINE_HEIGHT && (!wraps || end === all.length));
  };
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
          <button type="button" className={`status follow ${isFollowing ? "good" : "off"}`} aria-pressed={isFollowing} onClick={() => setFollows(!isFollowing)}>
            {isFollowing ? "Following" : "Follow"}
          </button>
        )}
      </div>
      <div className={`log ${isTall ? "tall" : ""} ${wraps ? "wraps" : ""}`} ref={box} onScroll={onScroll} tabIndex={0} role="log" aria-live="off" aria-label="Logs">
        {tasks.filter((task) => problems[task]).map((task) => <p key={task} className="hint">{isMixed && `${shortTask(task)}: `}{problems[task]}</p>)}
        {all.length + tasks.length === 0 && <p className="hint">{term("There are no running or recently exited tasks.")}</p>}
        {all.length === 0 && tasks.length > 0 && tasks.every((task) => problems[task] === "") && <p className="hint">No logs{only !== "" && ` on ${only}`}{!hasEnded && " yet"}.</p>}
        {wraps && first > 0 && <button type="button" className="quiet" onClick={() => turnAt(first)}>Show earlier lines</button>}
        <div className="drawn" style={wraps ? undefined : { paddingTop: first * LINE_HEIGHT, height: all.length * LINE_HEIGHT + (all.length > 0 ? PADDING : 0) }}>
          {all.slice(first, end).map((row, n) => (
            <Line key={first + n} line={GAPS[row.kind] ?? row.text} find={find} isHit={first + n === current} at={hasTimes ? row.at : undefined}
              from={isMixed ? shortTask(row.task).padEnd(wraps ? 0 : width) : undefined} colour={COLOURS[writers.indexOf(row.task) % COLOURS.length]} kind={row.kind in GAPS ? "gap" : row.stream} />
          ))}
        </div>
        {wraps && end < all.length && <button type="button" className="quiet" onClick={() => turnAt(end)}>Show later lines</button>}
      </div>
    </div>
  );
}
