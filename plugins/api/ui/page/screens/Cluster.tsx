/* The masters and hosts: which master leads, where resources are free, and what has
 * problems. */
import { useState } from "react";
import { removeNode } from "../data/changes";
import { useAnswer, useIsSilent, useLostSince } from "../data/store";
import type { Amounts, Master, Node, NodeList, Status as ClusterStatus } from "../data/types";
import { Advice } from "../parts/advice";
import { Age, Empty, Loading, Meter, Notice, Status, type Tone } from "../parts/basics";
import { Certificates } from "../parts/certificates";
import { ChangeDialog, TypeToConfirm, useDialog } from "../parts/dialog";
import { HowToAddHost } from "../parts/instructions";
import { Named } from "../parts/names";
import { causesOf, Consequences, Outages } from "../parts/outages";
import { For } from "../parts/role";
import { Link, toApp, toNode } from "../router";
import { term, titleOf } from "../text/compose";
import { count, cpusText, number, sentence, size, sizeOf } from "../text/format";
import { servingMaster } from "../text/masters";
import { amountsText, splitAtApps } from "../text/sentences";
import { bytesUsage, cpuUsage } from "../text/usage";

// In --containerizers, `mesos` is the native runtime that yields to hosts with Docker.
export function runtimesText({ runtimes = [], docker_tasks }: Node): string {
  const native = docker_tasks === "fallback" ? "native (fallback)" : "native";
  return runtimes.map((name) => (name === "mesos" ? native : name)).join(", ");
}

export const NODE_WORDS: Record<Node["status"], [Tone, string]> = {
  active: ["good", "Active"],
  unwell: ["busy", "Unhealthy"],
  draining: ["busy", "Draining"],
  drained: ["off", "Drained"],
  deactivated: ["off", "Deactivated"],
  away: ["bad", "Unreachable"],
  unreachable: ["bad", "Unreachable"],
};

const FIRST_CARDS = 60;

const sum = (nodes: Node[], part: (n: Node) => Amounts | undefined, name: "cpus" | "mem") => nodes.reduce((total, n) => total + (part(n)?.[name] ?? 0), 0);
const free = (n: Node, name: "cpus" | "mem") => Math.max(0, (n.total[name] ?? 0) - (n.reserved[name] ?? 0));

/* "3 hosts, 5 of 12 CPUs and 9 of 24 GB reserved. 2 CPU, 4 GB offered." */
function sumUp(nodes: Node[]): string {
  const cpus = `${number(sum(nodes, (n) => n.reserved, "cpus"))} of ${cpusText(sum(nodes, (n) => n.total, "cpus"))}`;
  const offered = amountsText({ cpus: sum(nodes, (n) => n.offered, "cpus"), mem: sum(nodes, (n) => n.offered, "mem") });
  return `${count(nodes.length, "host")}, ${cpus} and ${sizeOf(sum(nodes, (n) => n.reserved, "mem"), sum(nodes, (n) => n.total, "mem"))} reserved.${offered === "" ? "" : ` ${offered} offered.`}`;
}

/* Name the host with the most free memory, because its free memory limits the size of an
 * instance that can start. */
function Room({ nodes }: { nodes: Node[] }) {
  const open = nodes.filter((n) => n.status === "active");
  if (open.length === 0) return null;
  const best = open.reduce((a, b) => (free(b, "mem") > free(a, "mem") ? b : a));
  return (
    <p>
      <Link to={toNode(best.id)}>{best.hostname}</Link> has the most unreserved memory, and can fit an instance with up to {cpusText(free(best, "cpus"))} and {size(free(best, "mem"))}.
    </p>
  );
}

function MasterCard({ master, status }: { master: Master; status: ClusterStatus }) {
  const registry = status.registries?.find((r) => r.why) ?? status.registries?.[0];
  const isLeader = master.status === "leading";
  const isAway = master.status === "away";
  const since = isLeader ? status.leader?.since : master.since;
  /* Without answers, the page knows only what was true when the last answer came. */
  const isLost = useLostSince() > 0;
  const isSilent = useIsSilent() && master === servingMaster(status.masters, location);
  return (
    <div className="card pad">
      <Status tone={isAway || isSilent ? "bad" : isLost ? "off" : "good"}><b>{master.hostname}</b></Status>
      {isLost ? (
        <div className="why">{isSilent ? "not responding" : `${isLeader ? "was leading" : isAway ? "unreachable" : "standby"} when last seen`}</div>
      ) : (
        <div className="why">
          {isLeader ? "leader" : isAway ? "unreachable" : "standby"}{since && <> for <Age at={since} /></>}
          {isLeader && registry && `, state in ${registry.plugin.replace("_", " ")}`}
        </div>
      )}
      <div className="why">{master.ip}:{master.port}{master.version && `, version ${master.version}`}</div>
    </div>
  );
}

/* Reserved resources are drawn light, and measured usage is drawn dark. The disk is the fullest one. */
export function NodeMeters({ node }: { node: Node }) {
  const { total, reserved, used } = node;
  const isAway = node.status === "away" || node.status === "unreachable";
  const isIdle = used === undefined && node.tasks === 0 && !isAway;
  const disk = isAway ? undefined : [...(node.disks ?? [])].sort((a, b) => b.used / b.size - a.used / a.size).shift();
  return (
    <dl className="meters">
      <dt>CPU</dt>
      <dd><Meter part={used?.cpus ?? 0} second={reserved.cpus ?? 0} whole={total.cpus ?? 0} /></dd>
      <dd>{isIdle ? term("no tasks") : cpuUsage(used?.cpus, total.cpus)}</dd>
      <dt>Mem</dt>
      <dd><Meter part={used?.mem ?? 0} second={reserved.mem ?? 0} whole={total.mem ?? 0} /></dd>
      <dd>{isIdle ? term("no tasks") : bytesUsage(used?.mem, total.mem)}</dd>
      <dt>Disk</dt>
      <dd><Meter part={disk?.used ?? 0} whole={disk?.size ?? 0} /></dd>
      <dd>{bytesUsage(disk?.used, disk?.size)}</dd>
    </dl>
  );
}

/* One square for each host, filled to show how much of the host is reserved. The fill
 * level is the reserved share of the memory or of the CPUs, whichever is larger. */
function Picture({ nodes }: { nodes: Node[] }) {
  return (
    <div className="picture" role="list" aria-label="Reserved share of each host's memory or CPUs, whichever is larger">
      {nodes.map((n) => {
        const part = n.total.mem ? Math.max((n.reserved.mem ?? 0) / n.total.mem, n.total.cpus ? (n.reserved.cpus ?? 0) / n.total.cpus : 0) : 0;
        const text = `${n.hostname}: ${Math.round(part * 100)} % reserved${n.why ? `, ${n.why}` : ""}`;
        return (
          <Link key={n.id} to={toNode(n.id)} role="listitem" className={n.status} title={text} aria-label={text}>
            <i style={{ height: `${Math.round(part * 100)}%` }} />
          </Link>
        );
      })}
    </div>
  );
}

function HostCard({ node }: { node: Node }) {
  const offered = amountsText(node.offered ?? {});
  return (
    <Link to={toNode(node.id)} className="card host">
      <Status tone={NODE_WORDS[node.status]?.[0] ?? "off"}><b>{node.hostname}</b></Status>
      <div className="why">{node.why ?? count(node.tasks, term("task"))}{offered !== "" && `, ${offered} offered`}</div>
      {node.runtimes && <div className="why">Runtimes: {runtimesText(node)}</div>}
      <NodeMeters node={node} />
    </Link>
  );
}

const ORDERS: Record<string, (a: Node, b: Node) => number> = {
  name: (a, b) => a.hostname.localeCompare(b.hostname, undefined, { numeric: true }),
  "free memory": (a, b) => free(b, "mem") - free(a, "mem"),
  "free CPUs": (a, b) => free(b, "cpus") - free(a, "cpus"),
};

function Hosts({ nodes }: { nodes: Node[] }) {
  const [order, setOrder] = useState("name");
  const [isLong, setLong] = useState(false);
  /* Hosts with a problem always come first. */
  const sorted = [...nodes].sort((a, b) => Number(a.status === "active") - Number(b.status === "active") || ORDERS[order](a, b));
  return (
    <section>
      <div className="over">
        <h2>Hosts</h2>
        <span className="grow" />
        <select className="chip" aria-label="Sort order" value={order} onChange={(e) => setOrder(e.target.value)}>
          {Object.keys(ORDERS).map((name) => <option key={name} value={name}>by {name}</option>)}
        </select>
      </div>
      {nodes.length > 12 && <Picture nodes={sorted} />}
      <div className="hosts">
        {(isLong ? sorted : sorted.slice(0, FIRST_CARDS)).map((n) => <HostCard key={n.id} node={n} />)}
      </div>
      {!isLong && sorted.length > FIRST_CARDS && <button type="button" className="quiet more" onClick={() => setLong(true)}>Show all {count(sorted.length, "host")}</button>}
    </section>
  );
}

function Remove({ id, hostname, onClose }: { id: string; hostname: string; onClose: () => void }) {
  const [typed, setTyped] = useState("");
  return (
    <ChangeDialog title={`Remove ${hostname}?`} verb="Remove" isGrave isReady={typed === hostname} run={() => removeNode(id)} done={`${hostname} is removed.`} onClose={onClose}>
      <p>Instances that wait for this host start elsewhere, with <b>empty persistent volumes</b> and with the same external volumes. Instances that have backups wait for you to restore one instead. This cannot be undone.</p>
      <p>First make sure that the host is switched off and will not come back.</p>
      <TypeToConfirm name={hostname} typed={typed} onChange={setTyped} />
    </ChangeDialog>
  );
}

function Unreachable({ unreachable = [], unreachable_count = 0 }: NodeList) {
  const [asked, setAsked] = useState<{ id: string; hostname: string } | null>(null);
  if (unreachable.length === 0) return null;
  const shown = unreachable.slice(0, FIRST_CARDS);
  return (
    <section>
      <h2>Unreachable hosts</h2>
      <div className="masters">
        {shown.map((n) => (
          <div key={n.id} className="card pad beside">
            <div className="grow">
              <Status tone="bad"><b>{n.hostname}</b></Status>
              <div className="why">unreachable{n.unreachable_since && <> for <Age at={n.unreachable_since} /></>}</div>
            </div>
            <For least="admin"><button type="button" onClick={() => setAsked(n)}>Remove</button></For>
          </div>
        ))}
      </div>
      {unreachable_count > shown.length && <p className="muted">{count(unreachable_count - shown.length, "more host")} not shown.</p>}
      {asked !== null && <Remove id={asked.id} hostname={asked.hostname} onClose={() => setAsked(null)} />}
    </section>
  );
}

export function Cluster() {
  const { data: status } = useAnswer<ClusterStatus>("/muster/status");
  const { data, error } = useAnswer<NodeList>("/muster/nodes");
  const { dialog, open, close } = useDialog();
  if (data === undefined) {
    return error === undefined ? <Loading /> : <Notice tone="bad" title="Could not load the cluster."><p>{error.message}</p></Notice>;
  }
  const leader = status?.leader;
  const warnings = causesOf(status, "warning");
  /* The line of a host may begin with its name, which gets no capital. */
  const problems = warnings.map(({ key, text }) => splitAtApps(key.startsWith("host/") ? `${text}.` : sentence(text), status?.problem_apps));
  return (
    <>
      <div className="top">
        <div>
          <h1>Cluster</h1>
          {data.nodes.length > 0 && <p>{sumUp(data.nodes)}</p>}
          <Room nodes={data.nodes} />
        </div>
        <span className="grow" />
        <div className="actions">
          <Link className="button" to="/volumes">Volumes</Link>
          <For least="deployer"><Link className="button" to="/alerts">Alerts</Link></For>
          <For least="admin"><Link className="button" to="/frameworks">Frameworks</Link></For>
          <For least="admin"><button type="button" onClick={() => open(<HowToAddHost onClose={close} />)}>Add host</button></For>
        </div>
      </div>
      <Outages />
      {problems.length > 0 && (
        <Notice title={problems.length === 1 ? "One issue needs attention." : `${problems.length} issues need attention.`}>
          <ul>
            {problems.map((parts, row) => {
              const cause = warnings[row];
              return (
                <li key={row}>
                  {parts.map((part, n) => (n % 2 === 0 ? <Named key={n} text={part} /> : <Link key={n} to={toApp(part)}>{titleOf(part)}</Link>))}
                  {cause && <Consequences cause={cause} />}
                </li>
              );
            })}
            {status?.causes_omitted !== undefined && <li>And {status.causes_omitted} more.</li>}
          </ul>
        </Notice>
      )}
      <Advice status={status} />
      {status?.notes?.map((text) => <p key={text} className="hint">{sentence(text)}</p>)}
      {status !== undefined && leader && (
        <section>
          <h2>Masters</h2>
          <div className="masters">
            {status.masters.map((m) => <MasterCard key={`${m.hostname} ${m.ip}:${m.port}`} master={m} status={status} />)}
          </div>
        </section>
      )}
      <Unreachable {...data} />
      {data.nodes.length === 0 ? (
        <Empty title="No hosts yet">
          <p>{term("Apps run on hosts with an agent. Start one on each host:")}</p>
          <pre>{`muster agent --master=${leader?.ip ?? "MASTER"}:${leader?.port ?? 5050} --work_dir=/var/lib/muster-agent`}</pre>
        </Empty>
      ) : (
        <Hosts nodes={data.nodes} />
      )}
      <Certificates />
      {dialog}
    </>
  );
}
