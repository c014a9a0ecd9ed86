/* All persistent volumes, and the kept data of deleted apps. */
import { useAnswer } from "../data/store";
import type { VolumeList } from "../data/types";
import { VOLUMES } from "../data/volumes";
import { Empty, Loading, Notice } from "../parts/basics";
import { For } from "../parts/role";
import { VolumeTable } from "../parts/volumes";
import { Link } from "../router";
import { TargetsCard } from "./backups/Targets";

export function Volumes() {
  const { data, error } = useAnswer<VolumeList>(VOLUMES);
  if (data === undefined) {
    if (error === undefined) return <Loading />;
    return (
      <Notice tone="bad" title="Could not load the volumes.">
        <p>{error.message}</p>
      </Notice>
    );
  }
  const kept = data.volumes.filter((v) => v.state === "kept");
  const others = data.volumes.filter((v) => v.state !== "kept");
  const away = data.awayHosts ?? [];
  return (
    <>
      <div className="top">
        <div>
          <nav className="crumbs" aria-label="Breadcrumb"><Link to="/cluster">Cluster</Link></nav>
          <h1>Volumes</h1>
        </div>
      </div>
      {away.length > 0 && <Notice title="The list of kept volumes may be incomplete."><p>These hosts are unreachable: {away.join(", ")}.</p></Notice>}
      <div className="stack">
        {data.volumes.length === 0 && <Empty title="No volumes yet"><p>Named volumes from Compose files and <code>persistent</code> volumes from JSON definitions appear here. Each instance has its own.</p></Empty>}
        {others.length > 0 && <VolumeTable volumes={others} />}
        {kept.length > 0 && <section><h2>Kept after a deletion, restore or move</h2><VolumeTable volumes={kept} /></section>}
        <For least="admin"><TargetsCard /></For>
      </div>
    </>
  );
}
