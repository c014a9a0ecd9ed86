/* A table of persistent volumes, with their backups, and the buttons that restore and destroy them. */
import { useState } from "react";
import { backupsUrl } from "../data/backups";
import { destroyVolume, restoreVolume } from "../data/changes";
import { BACKUPS, useAnswer } from "../data/store";
import type { BackupList, Volume } from "../data/types";
import { Link, toApp, toNode, toTask } from "../router";
import { composeName, speaksCompose, term, titleOf } from "../text/compose";
import { count, exactMoment, sentence, shortTask } from "../text/format";
import { bytesUsage } from "../text/usage";
import { Age, Status, type Tone } from "./basics";
import { ChangeDialog, TypeToConfirm } from "./dialog";
import { Named } from "./names";
import { For } from "./role";

const WORDS: Record<string, [Tone, string, string]> = {
  used: ["good", "In use", ""],
  waiting: ["busy", "Waiting", "Its instance is not running."],
  creating: ["busy", "Creating", ""],
  restoring: ["busy", "Restoring", ""],
  releasing: ["busy", "Releasing", "Waiting for its host, or for the tasks and job runs that use the volume to exit."],
  held: ["off", "Shared", "Services and jobs can mount it."],
  dropped: ["off", "Dropped", "The volume was removed from the app's definition. Roll back to use it again."],
  idle: ["off", "Idle", "Its app was scaled down, and uses this data when it scales up."],
  current: ["good", "Current data", "Its service is stopped, and starts with this data."],
  kept: ["off", "Kept", ""],
  other: ["off", "Unmanaged", "Created by a framework or an operator."],
  unknown: ["busy", "Unknown", "The masters have no record of it."],
};
const OPERATIONS: Record<string, string> = { backup: "Backing up", verify: "Test restore", restore: "Restoring", move: "Moving" };
const FIRST_ROWS = 20;

/* The name in the Compose file, which commands accept too. */
const nameOfVolume = (volume: Volume): string => volume.name ?? volume.path;

/* Nobody has chosen an app that only owns volumes, so its project stands in its place. */
const ownerOf = ({ app = "", onlyVolumes }: Volume): string => (onlyVolumes ? app.slice(0, app.lastIndexOf("/")).slice(composeName(app) === undefined ? 0 : 1) || app : titleOf(app));

interface AskProps {
  volume: Volume;
  onClose: () => void;
}

function Restore({ volume, onClose }: AskProps) {
  return (
    <ChangeDialog title={`Restore ${nameOfVolume(volume)} of ${ownerOf(volume)}?`} verb="Restore" run={() => restoreVolume(volume)} done={`The volume of ${ownerOf(volume)} is being restored.`} onClose={onClose}>
      <p>{volume.onlyVolumes ? "Stop the services that mount the volume first. They start" : `An instance of ${ownerOf(volume)} starts`} on {volume.host} with this data.{!volume.onlyVolumes && term(" If you deleted the app, recreate it first.")}</p>
      <p>{volume.onlyVolumes ? "The present data" : "If that instance replaces a running one, the replaced instance's data"} becomes a kept volume.</p>
    </ChangeDialog>
  );
}

function Destroy({ volume, onClose }: AskProps) {
  const [typed, setTyped] = useState("");
  return (
    <ChangeDialog title={`Destroy ${nameOfVolume(volume)}${volume.app === undefined ? "" : ` of ${ownerOf(volume)}`}?`} verb="Destroy" isGrave isReady={typed === nameOfVolume(volume)} run={() => destroyVolume(volume)} done={`${nameOfVolume(volume)} is being destroyed.`} onClose={onClose}>
      <p>This destroys the data of this volume on {volume.host} immediately. This cannot be undone.</p>
      <TypeToConfirm name={nameOfVolume(volume)} typed={typed} onChange={setTyped} />
    </ChangeDialog>
  );
}

function State({ volume: v }: { volume: Volume }) {
  const [tone, word, why] = WORDS[v.current ? "current" : v.state] ?? ["off", v.state, ""];
  return (
    <>
      <Status tone={tone}>{word}</Status>
      <div className="why">
        {v.task !== undefined ? <Link className="mono" to={toTask(v.task)}>{shortTask(v.task)}</Link> : v.keptUntil !== undefined ? `An old copy${v.keptAt === undefined ? "" : ` from ${exactMoment(v.keptAt)}`}, until ${exactMoment(v.keptUntil)}` : term(why)}
      </div>
    </>
  );
}

/* An empty volume that stands for a path of the host. */
export const isPin = (v: Volume): boolean => v.kind === "pin";

function Backup({ volume: v, all }: { volume: Volume; all: BackupList }) {
  const saved = all.instances.find((one) => one.instance === v.instance && v.state !== "dropped" && !isPin(v) && `${one.path ?? v.path}/`.startsWith(`${v.path}/`));
  const running = all.operations.filter((o) => o.instance === v.instance && o.state !== "done" && o.state !== "failed");
  const { last, trial } = saved ?? {};
  const newest = saved?.backups[0];
  const line = (tone: Tone, word: string, why?: string, key = word) => <div key={key}><Status tone={tone}>{word}</Status>{why && <div className="why"><Named text={sentence(why)} /></div>}</div>;
  return (
    <>
      <div className="why">
        {newest === undefined ? "No backup" : <>Backup <Age at={newest.time} suffix=" ago" /></>}
        {trial?.ok ? <>, {trial.checked ? "checked" : "test restore passed"} <Age at={trial.time} suffix=" ago" /> on {trial.host}</> : newest !== undefined && ", not verified"}
      </div>
      {saved?.lost && line("bad", "Data lost", "The instance is waiting for you to restore a backup")}
      {saved?.targetExists === false && line("bad", "No target", `The backup target ${saved.to} does not exist`)}
      {last?.ok === false && line("bad", "Backup failed", last.reason)}
      {saved?.shrunk && line("bad", "Backup nearly empty", saved.shrunk)}
      {saved?.overdue && line("bad", "Backup overdue")}
      {trial?.ok === false && line("bad", "Test restore failed", trial.reason)}
      {running.map((o) => line("busy", OPERATIONS[o.kind] ?? o.kind, `${o.to && o.kind !== "backup" ? `To ${o.to}` : "State"}: ${o.state}${o.note ? `, ${o.note}` : ""}`, o.id))}
    </>
  );
}

/* `without` is the column that would be the same in all rows. `group` has all their apps. */
export function VolumeTable({ volumes, without, group }: { volumes: Volume[]; without?: "app" | "host"; group?: string }) {
  const [isLong, setLong] = useState(false);
  const [question, setQuestion] = useState<[typeof Restore, Volume] | null>(null);
  const [Question, asked] = question ?? [];
  /* Without the extension `backups`, the table says nothing about them. */
  const backups = useAnswer<BackupList>(without === "app" ? `${BACKUPS}?app=${encodeURIComponent(volumes[0]?.app ?? "")}` : group === undefined ? BACKUPS : backupsUrl(group)).data;
  const shown = isLong ? volumes : volumes.slice(0, FIRST_ROWS);
  const app = (v: Volume) => (v.app === undefined ? v.role && `role ${v.role}` : v.onlyVolumes ? (group === undefined ? ownerOf(v) : "shared") : <Link to={toApp(v.app)}><Named text={v.app} /></Link>);
  const host = (v: Volume) => <Link to={toNode(v.node)}>{v.host}</Link>;
  return (
    <div className="card">
      <table aria-label="Volumes">
        <thead>
          <tr>
            <th scope="col">Volume</th>
            <th scope="col">Status</th>
            {without !== "app" && <th scope="col" className="wide">{group === undefined ? term("App") : "Service"}</th>}
            {without !== "host" && <th scope="col" className="wide">Host</th>}
            <th scope="col" className="num">Used</th>
          </tr>
        </thead>
        <tbody>
          {shown.map((v) => (
            <tr key={`${v.node} ${v.id}`}>
              <td>
                <span className="mono name" title={speaksCompose() ? undefined : v.id}>{nameOfVolume(v)}</span>
                {without !== "app" && <div className="narrow why">{app(v)}</div>}
                {without !== "host" && <div className="narrow why">{host(v)}</div>}
              </td>
              <td className="flexible">
                <div className="beside">
                  <div className="grow">
                    <State volume={v} />
                    {backups && v.instance !== undefined && v.state !== "kept" && v.state !== "releasing" && <Backup volume={v} all={backups} />}
                  </div>
                  {v.state === "kept" && v.app !== undefined && <For least="deployer"><button type="button" onClick={() => setQuestion([Restore, v])}>Restore</button></For>}
                  {(v.state === "kept" || (v.state === "idle" && !v.current) || v.state === "dropped") && <For least="deployer"><button type="button" onClick={() => setQuestion([Destroy, v])}>Destroy</button></For>}
                </div>
              </td>
              {without !== "app" && <td className="wide">{app(v)}</td>}
              {without !== "host" && <td className="wide">{host(v)}</td>}
              <td className="num">{bytesUsage(v.used)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {shown.length < volumes.length && <button type="button" className="quiet more" onClick={() => setLong(true)}>Show all {count(volumes.length, "volume")}</button>}
      {Question && asked && <Question volume={asked} onClose={() => setQuestion(null)} />}
    </div>
  );
}
