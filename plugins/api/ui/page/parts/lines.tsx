/* Lines that a program wrote, with its colours. */
import { useLayoutEffect, useRef } from "react";
import { spansOf } from "../text/ansi";
import { lineTime } from "../text/format";

/* Show the text, and highlight every occurrence of `find`. */
function Marked({ text, find }: { text: string; find: string }) {
  if (find === "") return <>{text}</>;
  const parts = [];
  const lower = text.toLowerCase();
  let from = 0;
  for (let at = lower.indexOf(find); at >= 0; at = lower.indexOf(find, from)) {
    parts.push(text.slice(from, at), <mark key={at}>{text.slice(at, at + find.length)}</mark>);
    from = at + find.length;
  }
  return <>{parts}{text.slice(from)}</>;
}

interface LineProps {
  line: string;
  find?: string;
  isHit?: boolean;
  /* The name of the task, where the lines of several tasks are mixed. */
  from?: string;
  /* The number of that name's colour, from 1 to 6. */
  colour?: number;
  at?: string;
  kind?: "stdout" | "stderr" | "gap";
}

export function Line({ line, find = "", isHit = false, from, colour = 0, at, kind = "stdout" }: LineProps) {
  return (
    <div className={isHit ? `${kind} hit` : kind} title={kind === "stderr" ? "The process wrote this line to stderr." : undefined}>
      {at !== undefined && <time dateTime={at} title={at}>{lineTime(at)} </time>}
      {from !== undefined && <span className={`from c${colour}`}>{from} </span>}
      {spansOf(line).map((span, n) => (
        <span key={n} className={span.style || undefined}><Marked text={span.text} find={find} /></span>
      ))}
    </div>
  );
}

/* The end of a program's output. It can be scrolled with the keyboard, and begins at its last line. */
export function LastLines({ text }: { text: string }) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => void box.current?.scrollTo(0, box.current.scrollHeight), [text]);
  return <div ref={box} className="log tail" tabIndex={0} role="group" aria-label="Last log lines"><div>{text.trimEnd().split("\n").map((line, n) => <Line key={n} line={line} />)}</div></div>;
}
