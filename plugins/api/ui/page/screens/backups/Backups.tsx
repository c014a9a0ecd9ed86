/* The backups of an app or a project, and the buttons that make, prove and restore them. */
import { useState } from "react";
import { backupsUrl, orderOperation, savedName } from "../../data/backups";
import { useRole } from "../../data/people";
import { useAnswer, useBrisk } from "../../data/store";
import type { BackupList, SavedInstance, Volume } from "../../data/types";
import { Age, Card, Status } from "../../parts/basics";
import { ChangeDialog, useDialog } from "../../parts/dialog";
import { Named } from "../../parts/names";
import { For } from "../../parts/role";
import { isPin } from "../../parts/volumes";
import { isHolder, term, terms } from "../../text/compose";
import { count, groupOf, moment, nameOf, sentence, size } from "../../text/format";
import { RestoreBackup, SetUpBackups } from "./dialogs";

type Operation = BackupList["operations"][number];

const FIRST_SHOWN = 3;
const NOUNS: Record<string, string> = { backup: "backup", verify: "test restore", restore: "restore", move: "move", delete: "deletion of a backup" };
const isRunning = ({ state }: Operation) => state !== "done" && state !== "failed";

function Progress({ operation: o }: { operation: Operation }) {
  const noun = NOUNS[o.kind] ?? o.kind;
  const why = isRunning(o) ? o.note : o.reason ?? (o.down ? term("The data is in place, but the app has not started") : undefined);
  return (
    <div className="why" role="status">
      {isRunning(o) ? <Status tone="busy">A {noun} is running</Status> : (
        <Status tone={o.state === "done" && !o.down ? "good" : "bad"}><span>The {noun} {o.state === "done" ? "completed" : "failed"} <Age at={o.ended} suffix=" ago" /></span></Status>
      )}
      {why && <div><Named text={sentence(why)} /></div>}
    </div>
  );
}

function Saved({ saved, all }: { saved: SavedInstance; all: BackupList }) {
  const { app, host, to, next, backups, lacks = [] } = saved;
  /* If the backups follow a role, only the leader knows which instance to save or to restore. */
  const standbys = all.instances.filter((one) => one.app === app && one.standby);
  const instance = standbys.length === 0 ? saved.instance : undefined;
  /* A restore gives the instance another id, so the first row of an app shows what belongs to no row. */
  const rows = all.instances.filter((one) => one.app === app && !one.standby);
  const operations = all.operations.filter((o) => o.app === app && (rows.find((one) => one.instance === o.instance) ?? rows[0]) === saved);
  const [isLong, setLong] = useState(false);
  const { dialog, open, close } = useDialog();
  const name = saved.idle ? `${savedName(saved)} (idle volume)` : savedName(saved);
  const newest = operations.find(isRunning) ?? [...operations].sort((a, b) => (a.ended ?? "").localeCompare(b.ended ?? "")).pop();
  const ask = (kind: "backup" | "verify", verb: string, text: string, backup?: string) => open(
    <ChangeDialog title={`Start a ${NOUNS[kind]} of ${name}?`} verb={verb} run={() => orderOperation({ kind, app, instance, backup })} done={`The ${NOUNS[kind]} of ${name} has started.`} onClose={close}><p>{text}</p></ChangeDialog>,
  );
  return (
    <li>
      <div className="grow">
        <span className="name">{name}</span>
        <div className="why">{instance && host && `On ${host}. `}{backups.length === 0 ? "No backup yet" : count(backups.length, "backup")} in {to}{next && <>, next in <Age at={next} isAhead /></>}.</div>
        {newest && <Progress operation={newest} />}
        {lacks.map(({ path, message }) => <div key={path} className="problem"><Named text={sentence(message)} /></div>)}
      </div>
      <For least="deployer" group={app}>
        <button type="button" aria-label={`Back up now: ${name}`} onClick={() => ask("backup", "Back up", terms`Its volumes are saved to ${to}. The app may be paused briefly while the latest changes are copied.`)}>Back up now</button>
      </For>
      {backups.length > 0 && (
        <ul className="saved" aria-label={`Backups of ${name}`}>
          {backups.slice(0, isLong ? undefined : FIRST_SHOWN).map((one) => (
            <li key={one.id}>
              <span className="grow"><time dateTime={one.time}>{moment(one.time)}</time> <span className="muted">{one.bytes !== undefined && `· ${size(one.bytes)}`} <span className="wide">· <code>{one.id.slice(0, 8)}</code></span></span></span>
              <For least="deployer" group={app}>
                <button type="button" className="quiet" aria-label={`Verify ${one.id.slice(0, 8)}`} onClick={() => ask("verify", "Verify", term("A host restores this backup into a temporary copy. The app and its data are not affected."), one.id)}>Verify</button>
              </For>
              <For least="operator" group={app}>
                <button type="button" className="quiet" aria-label={`Restore ${one.id.slice(0, 8)}`} onClick={() => open(<RestoreBackup saved={saved} instance={instance} backup={one} onClose={close} />)}>Restore</button>
              </For>
            </li>
          ))}
          {!isLong && backups.length > FIRST_SHOWN && <li><button type="button" className="quiet" onClick={() => setLong(true)}>Show all {backups.length}</button></li>}
        </ul>
      )}
      {dialog}
    </li>
  );
}

/* `id` is an app or a group, and `volumes` are its volumes. */
export function BackupsCard({ id, volumes }: { id: string; volumes: Volume[] }) {
  const { data, error } = useAnswer<BackupList>(backupsUrl(id));
  const { dialog, open, close } = useDialog();
  const mayRestore = useRole("operator", id);
  useBrisk(data?.operations.some(isRunning) ?? false);
  const owners = new Set(volumes.flatMap((v) => (v.app !== undefined && ["used", "waiting", "held", "idle"].includes(v.state) && !isPin(v) ? [v.app] : [])));
  if (data === undefined) {
    return error === undefined || owners.size === 0 ? null : <p className="hint">{error.status === 404 ? "Backups are not enabled. The masters lack the extension backups." : error.message}</p>;
  }
  const unsaved = [...owners].filter((app) => !data.instances.some((one) => one.app === app));
  const unsavedName = (app: string) => {
    const own = volumes.filter((v) => v.app === app && v.state !== "kept" && !isPin(v));
    return savedName({ app, names: own.map((v) => v.name ?? v.path), onlyVolumes: own[0]?.onlyVolumes });
  };
  const former = data.former?.filter((one) => one.backups.length > 0) ?? [];
  if (data.instances.length + unsaved.length + former.length === 0) return null;
  return (
    <Card title="Backups">
      <ul className="items">
        {data.instances.map((one) => !one.standby && <Saved key={one.instance} saved={one} all={data} />)}
        {unsaved.map((app) => (
          <li key={app}>
            <div className="grow"><span className="name">{unsavedName(app)}</span><div className="why">Not backed up. The only copy of the data is on its host.</div></div>
            <For least="deployer" group={app}><button type="button" aria-label={`Set up backups of ${unsavedName(app)}`} onClick={() => open(<SetUpBackups app={app} name={unsavedName(app)} onClose={close} />)}>Set up backups</button></For>
          </li>
        ))}
        {former.map(({ app, to, backups }, n) => (
          <li key={n}>
            <div className="grow">
              <span className="name">{nameOf(app)}</span>
              <div className="why">A removed instance has {count(backups.length, "backup")} in {to}, the last one <Age at={backups[0].time} suffix=" ago" />. See <code>muster volume backups {(isHolder(app) ? groupOf(app) : app).slice(1)}</code>.</div>
            </div>
          </li>
        ))}
      </ul>
      {data.instances.some((one) => one.backups.length > 0) && !mayRestore && <p className="hint">Restoring a backup requires the operator role.</p>}
      {dialog}
    </Card>
  );
}
