/* The output of a task, live. The view scrolls to the newest line until the user scrolls
 * up. Only the lines near the screen are drawn. */
import { type ReactNode, type UIEvent, useEffect, useLayoutEffect, useMemo, useRef, useState } from "react";
import type { Failed } from "../data/http";
import { downloadUrl, follow, type Stream } from "../data/output";
import { Line } from "./lines";

const LINE_HEIGHT = 20;
const PADDING = 10;
/* This many lines above and below the visible lines are drawn too, so that users can
 * select and copy them. */
const SPARE = 150;
const MAX_LINES = 50_000;

/* A marker in the list of lines that shows where output is missing. */
const GAP = null;
type Row = string | typeof GAP;

interface Lines {
  /* The last row is the line that the program has not ended yet. It may be empty. */
  all: Row[];
  error: Failed | null;
  isKnown: boolean;
}

const NONE: Lines = { all: [], error: null, isKnown: false };

function append(old: Row[], text: string): Row[] {
  const fresh = text.split("\n");
  const last = old[old.length - 1] ?? "";
  const all = old.slice(0, -1).concat(last + fresh[0], fresh.slice(1));
  return all.length > MAX_LINES ? [GAP, ...all.slice(-MAX_LINES)] : all;
}

/* The text after a gap begins a new line, because it does not continue the last line. */
function appendGap(old: Row[]): Row[] {
  const ended = old[old.length - 1] === "" ? old.slice(0, -1) : old;
  return ended[ended.length - 1] === GAP ? old : [...ended, GAP, ""];
}

function Gap({ isFirst }: { isFirst: boolean }) {
  return <div className="gap">{isFirst ? "Earlier output is not shown. Use Download to get all output that the host still has." : "Output is missing here. The host deleted it before the page could read it."}</div>;
}

function useLines(task: string, stream: Stream): Lines {
  const [lines, setLines] = useState(NONE);
  useEffect(() => {
    setLines(NONE);
    return follow(task, stream, {
      onText: (text) => setLines((l) => ({ ...l, all: append(l.all, text) })),
      onGap: () => setLines((l) => ({ ...l, all: appendGap(l.all) })),
      onProblem: (error) => setLines((l) => (l.isKnown && l.error?.message === error?.message ? l : { ...l, error, isKnown: true })),
    });
  }, [task, stream]);
  return lines;
}

interface OutputProps {
  task: string;
  stream: Stream;
  isTall: boolean;
  hasEnded: boolean;
  /* The first part of the bar above the output. */
  tabs: ReactNode;
}

export function Output({ task, stream, isTall, hasEnded, tabs }: OutputProps) {
  const lines = useLines(task, stream);
  const [search, setSearch] = useState("");
  const [hit, setHit] = useState(0);
  const [isFollowing, setFollowing] = useState(true);
  const [top, setTop] = useState(0);
  const box = useRef<HTMLDivElement>(null);

  /* The empty string after the last line break is not a line. */
  const all = useMemo(() => (lines.all[lines.all.length - 1] === "" ? lines.all.slice(0, -1) : lines.all), [lines.all]);
  const find = search.toLowerCase();
  const hits = useMemo(() => (find === "" ? [] : all.flatMap((l, n) => (l?.toLowerCase().includes(find) ? [n] : []))), [all, find]);
  const current = hits.length === 0 ? -1 : hits[((hit % hits.length) + hits.length) % hits.length];

  useLayoutEffect(() => {
    const element = box.current;
    if (element !== null && isFollowing) element.scrollTop = element.scrollHeight;
  }, [lines.all, isFollowing]);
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
        <input type="search" aria-label="Search in the output" placeholder="Search" value={search} onChange={(e) => { setSearch(e.target.value); setHit(0); }} onKeyDown={(e) => e.key === "Enter" && setHit(hit + (e.shiftKey ? -1 : 1))} />
        {find !== "" && <span className="muted">{hits.length === 0 ? "none" : `${hits.indexOf(current) + 1} of ${hits.length}`}</span>}
        <a href={downloadUrl(task, stream)} download>Download</a>
        {hasEnded ? (
          <span className="muted">Ended</span>
        ) : (
          <button type="button" className={`status follow ${isFollowing ? "good" : "off"}`} aria-pressed={isFollowing} onClick={() => setFollowing(!isFollowing)}>
            {isFollowing ? "Following" : "Follow"}
          </button>
        )}
      </div>
      <div className={`log ${isTall ? "tall" : ""}`} ref={box} onScroll={onScroll} tabIndex={0} role="log" aria-live="off" aria-label={stream === "stdout" ? "Output" : "Errors"}>
        {lines.error !== null && <p className="hint">{lines.error.message}</p>}
        {lines.error === null && lines.isKnown && all.length === 0 && <p className="hint">{stream === "stdout" ? "The program has written nothing yet." : "The program has reported no errors."}</p>}
        <div style={{ paddingTop: first * LINE_HEIGHT, height: all.length * LINE_HEIGHT + (all.length > 0 ? PADDING : 0) }}>
          {all.slice(first, end).map((line, n) => (
            line === GAP ? <Gap key={first + n} isFirst={first + n === 0} /> : <Line key={first + n} line={line} find={find} isHit={first + n === current} />
          ))}
        </div>
      </div>
    </div>
  );
}
