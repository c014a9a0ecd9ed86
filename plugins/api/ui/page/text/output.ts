/* Joins the output of several streams into one list of lines, in the order of their times. The
 * lines of an agent that knows no times stand in the order in which the page has read them. */

export type Stream = "stdout" | "stderr";

export interface Source {
  task: string;
  stream: Stream;
}

export interface Row extends Source {
  /* "open": the program has not ended the line yet. "earlier": the output before this place
   * is not shown. "missing": the host has deleted output here. The last two have no text. */
  kind: "line" | "open" | "earlier" | "missing";
  text: string;
  /* When the program wrote the line, if that is known. */
  at?: string;
  /* The time by which the row is sorted. It never falls within a source, even if the host's clock does. */
  order?: string;
}

const TIME_BYTES = 25;
const NEWLINE = 10;

/* With times=true, a time and a blank stand before each line. An unknown time becomes "". */
export function withoutTimes(body: Uint8Array): { bytes: Uint8Array; times: string[] } {
  const bytes = new Uint8Array(body.length);
  const times: string[] = [];
  let length = 0;
  for (let at = 0; at + TIME_BYTES <= body.length;) {
    const time = String.fromCharCode(...body.subarray(at, at + TIME_BYTES - 1));
    const end = body.indexOf(NEWLINE, at + TIME_BYTES) + 1 || body.length;
    times.push(time.startsWith("-") ? "" : time);
    bytes.set(body.subarray(at + TIME_BYTES, end), length);
    length += end - at - TIME_BYTES;
    at = end;
  }
  return { bytes: bytes.subarray(0, length), times };
}

const byOrder = ({ order: a = "" }: Row, { order: b = "" }: Row) => (a < b ? -1 : a > b ? 1 : 0);

export const MAX_ROWS = 50_000;

function lastOf(rows: readonly Row[], { task, stream }: Source): number {
  let at = rows.length - 1;
  while (at >= 0 && (rows[at].task !== task || rows[at].stream !== stream)) at--;
  return at;
}

/* The text continues the open line of its own source, also if other sources have written
 * since. */
export function withText(old: readonly Row[], source: Source, text: string, times?: string[]): Row[] {
  const fresh = text.split("\n").map((line, n, all): Row => ({ ...source, kind: n + 1 < all.length ? "line" : "open", text: line }));
  if (fresh[fresh.length - 1].text === "") fresh.pop();
  const rows = [...old];
  const at = lastOf(rows, source);
  let order = rows[times === undefined ? rows.length - 1 : at]?.order ?? "";
  fresh.forEach((row, n) => {
    row.at = times?.[n] || undefined;
    if (row.at !== undefined && row.at > order) order = row.at;
    row.order = order;
  });
  const rest = rows[at]?.kind === "open" ? fresh.shift() : undefined;
  if (rest !== undefined) rows[at] = { ...rows[at], kind: rest.kind, text: rows[at].text + rest.text };
  const all = rows.concat(fresh).sort(byOrder);
  return all.length > MAX_ROWS ? [{ ...source, kind: "earlier", text: "" }, ...all.slice(-MAX_ROWS)] : all;
}

export function withGap(old: Row[], source: Source): Row[] {
  const last = old[lastOf(old, source)] as Row | undefined;
  if (last?.kind === "earlier" || last?.kind === "missing") return old;
  const gap: Row = { ...source, kind: last === undefined ? "earlier" : "missing", text: "", order: last?.order };
  return [...old, gap].sort(byOrder);
}
