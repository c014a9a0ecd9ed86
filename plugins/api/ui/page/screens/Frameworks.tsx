/* The programs that run tasks on the cluster, and the roles that divide the cluster's
 * resources among them. Muster's own app scheduler is one of these frameworks. */
import { useAnswer } from "../data/store";
import type { Amounts, Framework, FrameworkList, Node, NodeList, Role, RoleList } from "../data/types";
import { Age, Loading, Meter, Notice, Status, type Tone } from "../parts/basics";
import { Link, toFramework } from "../router";
import { number, size, webAddress } from "../text/format";
import { amountsText } from "../text/sentences";

export const FRAMEWORK_WORDS: Record<Framework["status"], [Tone, string]> = { active: ["good", "Active"], away: ["busy", "Disconnected"], ended: ["off", "Completed"] };

export const rolesOf = (f: Framework): string[] => f.roles ?? (f.role === undefined ? [] : [f.role]);

function FrameworkRow({ framework: f }: { framework: Framework }) {
  const page = webAddress(f.webui_url ?? "");
  const [tone, word] = FRAMEWORK_WORDS[f.status] ?? ["off", f.status];
  return (
    <tr>
      <td className="flexible">
        <Link className="name" to={toFramework(f.id)}><b>{f.name || f.id}</b></Link>
        <div className="why">
          {[f.user, f.hostname].filter(Boolean).join(", ")}
          {page !== null && <>, <a className="out" href={page} target="_blank" rel="noreferrer">web UI</a></>}
        </div>
      </td>
      <td><Status tone={tone}>{word}</Status></td>
      <td className="wide">{rolesOf(f).join(", ")}</td>
      <td className="num">{f.tasks.toLocaleString("en")}</td>
      <td className="wide num">{number(f.reserved?.cpus ?? 0)}</td>
      <td className="wide num">{size(f.reserved?.mem ?? 0)}</td>
      <td className="wide num"><Age at={f.registered} suffix=" ago" /></td>
    </tr>
  );
}

/* The role's dominant share: its fraction of the cluster's CPUs or of the memory,
 * whichever is larger. Roles with the smallest share get the next offers. */
function shareOf(role: Role, total: Amounts): number {
  const part = (name: "cpus" | "mem") => {
    const all = total[name] ?? 0;
    return all > 0 ? ((role.reserved[name] ?? 0) + (role.offered[name] ?? 0)) / all : 0;
  };
  return Math.max(part("cpus"), part("mem"));
}

function quotaText(role: Role): string {
  const guarantee = amountsText(role.guarantee ?? {});
  const { cpus, mem } = role.limit ?? {};
  /* A limit of 0 is shown too. It means that the role gets nothing. */
  const limit = [cpus !== undefined && `${number(cpus)} CPU`, mem !== undefined && size(mem)].filter(Boolean).join(", ");
  return [guarantee && `at least ${guarantee}`, limit && `at most ${limit}`].filter(Boolean).join(", ");
}

function Roles({ roles, nodes }: { roles: Role[]; nodes: Node[] }) {
  const total = { cpus: 0, mem: 0 };
  for (const node of nodes) {
    total.cpus += node.total.cpus ?? 0;
    total.mem += node.total.mem ?? 0;
  }
  return (
    <section>
      <h2>Roles</h2>
      <div className="card">
        <table>
          <thead><tr><th scope="col">Role</th><th scope="col">Share</th><th scope="col" className="num">Weight</th><th scope="col" className="wide">Quota</th><th scope="col" className="wide">Reserved</th><th scope="col" className="wide num">Frameworks</th></tr></thead>
          <tbody>
            {roles.map((role) => {
              const share = shareOf(role, total);
              return (
                <tr key={role.name}>
                  <td className="flexible"><b>{role.name}</b>{role.name === "*" && <div className="why">all frameworks without a role of their own</div>}</td>
                  <td><Meter part={share} whole={1} /> {Math.round(share * 100)} %</td>
                  <td className="num">{number(role.weight)}</td>
                  <td className="wide">{quotaText(role)}</td>
                  <td className="wide">{amountsText(role.kept)}</td>
                  <td className="wide num">{role.frameworks.length}</td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </section>
  );
}

export function Frameworks() {
  const { data, error } = useAnswer<FrameworkList>("/muster/frameworks");
  const { data: shares } = useAnswer<RoleList>("/muster/roles");
  const { data: hosts } = useAnswer<NodeList>("/muster/nodes");
  if (data === undefined) {
    return error === undefined ? <Loading /> : <Notice tone="bad" title="Could not load the frameworks."><p>{error.message}</p></Notice>;
  }
  return (
    <>
      <div className="top">
        <div>
          <nav className="crumbs" aria-label="Breadcrumb"><Link to="/cluster">Cluster</Link></nav>
          <h1>Frameworks</h1>
          <p>A framework is a scheduler that runs tasks on this cluster. The app scheduler is built into Muster.</p>
        </div>
      </div>
      <div className="card">
        <table>
          <thead><tr><th scope="col">Name</th><th scope="col">Status</th><th scope="col" className="wide">Roles</th><th scope="col" className="num">Tasks</th><th scope="col" className="wide num">CPU</th><th scope="col" className="wide num">Memory</th><th scope="col" className="wide num">Registered</th></tr></thead>
          <tbody>{data.frameworks.map((f) => <FrameworkRow key={f.id} framework={f} />)}</tbody>
        </table>
      </div>
      {shares !== undefined && shares.roles.length > 0 && hosts !== undefined && <Roles roles={shares.roles} nodes={hosts.nodes} />}
    </>
  );
}
