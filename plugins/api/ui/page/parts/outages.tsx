/* The apps that are down, with the cause and the ways on. The server writes the sentences. */
import { useAnswer } from "../data/store";
import type { Cause, Status as ClusterStatus } from "../data/types";
import { Link, toApp } from "../router";
import { count, sentence } from "../text/format";
import { Notice, Status } from "./basics";
import { Named } from "./names";

/* A sentence begins with its app, and has its commands in single quotes. */
export function OutageText({ text }: { text: string }) {
  const id = /^\/\S+/.exec(text)?.[0] ?? "";
  const parts = sentence(text).slice(id.length).split(/'(muster [^']+)'/);
  return (
    <p>
      {id !== "" && <Link to={toApp(id)}><Named text={id} /></Link>}
      {parts.map((part, n) => (n % 2 === 0 ? <Named key={n} text={part} /> : <code key={n}>{part}</code>))}
    </p>
  );
}

export function causesOf(status: ClusterStatus | undefined, severity: Cause["severity"]): Cause[] {
  return (status?.causes ?? []).filter((cause) => cause.severity === severity);
}

export function Consequences({ cause }: { cause: Cause }) {
  const omitted = cause.details_omitted ?? 0;
  if (cause.details.length === 0) return null;
  return (
    <details>
      <summary>{count(cause.details.length + omitted, "consequence")}</summary>
      <ul>
        {cause.details.map(({ text }, n) => <li key={n}><Named text={text} /></li>)}
        {omitted > 0 && <li>and {omitted} more</li>}
      </ul>
    </details>
  );
}

export function Outages() {
  const causes = causesOf(useAnswer<ClusterStatus>("/muster/status").data, "critical");
  if (causes.length === 0) return null;
  return (
    <Notice tone="bad" title={causes.length === 1 ? "There is an outage." : `There are ${causes.length} outages.`}>
      {causes.map((cause, n) => <div key={n}><OutageText text={cause.text} /><Consequences cause={cause} /></div>)}
    </Notice>
  );
}

/* Apps can all run while a backup fails or a disk fills up. */
export function Attention() {
  const { data: status } = useAnswer<ClusterStatus>("/muster/status");
  const n = (status?.causes ?? status?.problems ?? []).length + (status?.causes_omitted ?? 0);
  return n === 0 ? null : <Link className="attention" to="/cluster"><Status tone="busy">{count(n, "issue needs", "issues need")} attention</Status></Link>;
}
