/* The dialogs that give an app regular backups, and that restore one. */
import { useState } from "react";
import { orderOperation, savedName, TARGETS } from "../../data/backups";
import { changeMembers } from "../../data/changes";
import { useRole } from "../../data/people";
import { useAnswer } from "../../data/store";
import type { BackupTargetList, SavedBackup, SavedInstance } from "../../data/types";
import { AdditionNote } from "../../parts/applied";
import { ChangeDialog, TypeToConfirm } from "../../parts/dialog";
import { term, titleOf } from "../../text/compose";
import { exactMoment } from "../../text/format";
import { Choice } from "../edit/fields";
import { AddTarget } from "./Targets";

const SCHEDULES: [string, string][] = [["0 3 * * *", "Daily at 03:00 UTC"], ["0 * * * *", "Hourly"], ["0 3 * * 0", "Sundays at 03:00 UTC"]];

export function SetUpBackups({ app, name, onClose }: { app: string; name: string; onClose: () => void }) {
  const { data, error } = useAnswer<BackupTargetList>(TARGETS);
  const names = data?.targets.map((one) => one.name) ?? [];
  const isAdmin = useRole("admin");
  const [isAdding, setAdding] = useState(false);
  const [chosen, setChosen] = useState<string>();
  const [schedule, setSchedule] = useState(SCHEDULES[0][0]);
  const to = chosen ?? names[0];
  if (isAdding) return <AddTarget taken={names} onClose={() => setAdding(false)} />;
  return (
    <ChangeDialog title={`Set up backups of ${name}`} verb="Save" isReady={names.length > 0} run={(force) => changeMembers(app, () => ({ backup: { to, schedule } }), force)} done={`Backups of ${name} are scheduled.`} onClose={onClose}>
      {error && <p className="problem" role="alert">{error.message}</p>}
      {data && names.length === 0 && (
        <p>The cluster has no backup target yet. {isAdmin ? <button type="button" className="quiet" onClick={() => setAdding(true)}>Add target</button> : "Ask an admin to add a target."}</p>
      )}
      {names.length > 0 && (
        <>
          <Choice label="Target" value={to} choices={names.map((one) => [one, one])} onChange={setChosen} />
          <Choice label="Schedule" value={schedule} choices={SCHEDULES} onChange={setSchedule} />
          <p>{term("No instances are restarted. Each backup pauses the app for at most 10 seconds.")}</p>
          <AdditionNote id={app} yaml={`backup:\n  to: "${to}"\n  schedule: "${schedule}"`} />
        </>
      )}
    </ChangeDialog>
  );
}

export function RestoreBackup({ saved, instance, backup, onClose }: { saved: SavedInstance; instance?: string; backup: SavedBackup; onClose: () => void }) {
  const [typed, setTyped] = useState("");
  const { app, path, lost } = saved;
  const name = savedName(saved);
  return (
    <ChangeDialog title={`Restore ${name} from a backup?`} verb="Restore" isGrave isReady={typed === name} run={() => orderOperation({ kind: "restore", app, instance, backup: backup.id })} done={`The restore of ${name} has started.`} onClose={onClose}>
      <p>{instance === undefined && "One standby, or each lost instance, of "}{saved.onlyVolumes ? name : titleOf(app)} is restored to the backup from <b>{exactMoment(backup.time)}</b>. Data written since then is not included.</p>
      {!lost && <p>{saved.onlyVolumes ? "The services that mount it restart" : "The instance restarts"} when the download is complete. The current data becomes a kept volume, which you can restore to undo this.</p>}
      {path && <p className="problem">This backup contains only the dump file {path}, which must be imported after the restore.</p>}
      <TypeToConfirm name={name} typed={typed} onChange={setTyped} />
    </ChangeDialog>
  );
}
