/* One framework: its roles, its resources, and its tasks. */
import { useAnswer } from "../data/store";
import type { FrameworkPage } from "../data/types";
import { Age, Empty, Loading, Notice, Status } from "../parts/basics";
import { TaskTable } from "../parts/tasks";
import { Link } from "../router";
import { count, webAddress } from "../text/format";
import { amountsText } from "../text/sentences";
import { FRAMEWORK_WORDS, rolesOf } from "./Frameworks";

export function Framework({ id }: { id: string }) {
  const { data: f, error } = useAnswer<FrameworkPage>(`/muster/frameworks/${encodeURIComponent(id)}`);
  if (f === undefined) {
    if (error === undefined) return <Loading />;
    return error.status === 404 ? (
      <Empty title="Framework not found"><p>The master keeps only the most recently completed frameworks. <Link to="/frameworks">Show all frameworks</Link>.</p></Empty>
    ) : (
      <Notice tone="bad" title="Could not load the framework."><p>{error.message}</p></Notice>
    );
  }
  const [tone, word] = FRAMEWORK_WORDS[f.status] ?? ["off", f.status];
  const page = webAddress(f.webui_url ?? "");
  const facts: [string, string][] = [
    [rolesOf(f).length === 1 ? "Role" : "Roles", rolesOf(f).join(", ")],
    ["Reserved by its tasks", amountsText(f.reserved ?? {}) || "nothing"],
    ["Offered to it", amountsText(f.offered ?? {}) || "nothing at the moment"],
    ["User", f.user ?? ""],
    ["Host", f.hostname ?? ""],
    ["Principal", f.principal ?? ""],
    ["ID", f.id],
  ];
  return (
    <>
      <div className="top">
        <div>
          <nav className="crumbs" aria-label="Breadcrumb"><Link to="/cluster">Cluster</Link> / <Link to="/frameworks">Frameworks</Link></nav>
          <h1>{f.name || f.id} <Status tone={tone}>{word}</Status></h1>
        </div>
        <span className="grow" />
        {page !== null && <a className="button" href={page} target="_blank" rel="noreferrer">Open its web UI</a>}
      </div>
      {f.status === "away" && <Notice title="The scheduler is not connected."><p>Its tasks keep running. The scheduler can reconnect until its failover timeout expires.</p></Notice>}
      <div className="two">
        <div className="card">
          {f.task_list.length === 0 ? <Empty title="No tasks"><p>This framework has not started a task yet.</p></Empty> : <TaskTable tasks={f.task_list} shows="only host" />}
          {f.task_count > f.task_list.length && <p className="muted pad">{count(f.task_count - f.task_list.length, "more task")} not shown.</p>}
        </div>
        <section className="card pad">
          <h2>About</h2>
          <dl className="facts">
            {facts.filter(([, text]) => text !== "").map(([name, text]) => <div key={name}><dt>{name}</dt><dd>{text}</dd></div>)}
            {f.registered && <div><dt>Registered</dt><dd><Age at={f.registered} suffix=" ago" /></dd></div>}
            {f.ended && <div><dt>Completed</dt><dd><Age at={f.ended} suffix=" ago" /></dd></div>}
          </dl>
        </section>
      </div>
    </>
  );
}
