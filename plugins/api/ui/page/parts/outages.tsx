/* The apps that are down, with the cause and the ways on. The server writes the sentences. */
import { useAnswer } from "../data/store";
import type { Status as ClusterStatus } from "../data/types";
import { Link, toApp } from "../router";
import { count, sentence } from "../text/format";
import { Notice, Status } from "./basics";

/* A sentence begins with its app, and has its commands in single quotes. */
export function OutageText({ text }: { text: string }) {
  const id = /^\/\S+/.exec(text)?.[0] ?? "";
  const parts = sentence(text).slice(id.length).split(/'(muster [^']+)'/);
  return (
    <p>
      {id !== "" && <Link to={toApp(id)}>{id}</Link>}
      {parts.map((part, n) => (n % 2 === 0 ? part : <code key={n}>{part}</code>))}
    </p>
  );
}

export function Outages() {
  const { data: status } = useAnswer<ClusterStatus>("/muster/status");
  const texts = status?.problems.slice(0, status.outages ?? 0) ?? [];
  if (texts.length === 0) return null;
  return (
    <Notice tone="bad" title={texts.length === 1 ? "An app is not available." : "Some apps are not available."}>
      {texts.map((text, n) => <OutageText key={n} text={text} />)}
    </Notice>
  );
}

/* Apps can all run while a backup fails or a disk fills up. */
export function Attention() {
  const n = useAnswer<ClusterStatus>("/muster/status").data?.problems.length ?? 0;
  return n === 0 ? null : <Link className="attention" to="/cluster"><Status tone="busy">{count(n, "thing needs", "things need")} attention</Status></Link>;
}
