/* Lines that a program wrote, with its colours. */
import { spansOf } from "../text/ansi";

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

export function Line({ line, find = "", isHit = false }: { line: string; find?: string; isHit?: boolean }) {
  return (
    <div className={isHit ? "hit" : undefined}>
      {spansOf(line).map((span, n) => (
        <span key={n} className={span.style || undefined}><Marked text={span.text} find={find} /></span>
      ))}
    </div>
  );
}
