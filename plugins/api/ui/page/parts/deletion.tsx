/* The dialog that deletes an app, a pod or a group. It names the data and the apps that
 * the deletion affects, and cannot be confirmed before it has shown them. */
import { type ReactNode, useEffect, useState } from "react";
import { type Consequences, readConsequences } from "../data/volumes";
import { go } from "../router";
import { term, titleOf } from "../text/compose";
import { fateOf } from "../text/deletion";
import { count, sentence } from "../text/format";
import { ChangeDialog, TypeToConfirm } from "./dialog";

function Affected({ volumes, externals, dependents }: Consequences) {
  return (
    <>
      {volumes.length + externals.length > 0 && (
        <ul className="affected" aria-label="Data" tabIndex={0}>
          {volumes.map((v) => (
            <li key={`${v.node} ${v.id}`}>
              <b>{titleOf(v.app ?? "")}</b> has the volume <b>{v.name ?? v.path}</b> on <b>{v.host}</b>.
              <div className={v.keptSeconds ? "why" : "problem"}>{fateOf(v)}</div>
            </li>
          ))}
          {externals.map(([app, name]) => (
            <li key={`${app} ${name}`}><b>{titleOf(app)}</b> has the external volume <b>{name}</b>.<div className="why">Its data remains in the external storage.</div></li>
          ))}
        </ul>
      )}
      {volumes.some((v) => v.keptSeconds) && <p>{term("To recover a kept volume, create the app again, and restore the volume on its page.")}</p>}
      {dependents.length > 0 && (
        <ul className="affected" aria-label={term("Dependent apps")}>
          <li>{count(dependents.length, term("app depends"), term("apps depend"))} on it, and will keep running without it: <b>{dependents.map((app) => titleOf(app)).join(", ")}</b></li>
        </ul>
      )}
    </>
  );
}

interface Props {
  id: string;
  /* The user has to type it. */
  name: string;
  run: (force: boolean) => Promise<unknown>;
  onClose: () => void;
  children: ReactNode;
}

export function DeleteDialog({ id, name, run, onClose, children }: Props) {
  const [typed, setTyped] = useState("");
  const [facts, setFacts] = useState<Consequences | Error>();
  useEffect(() => void readConsequences(id).then(setFacts, setFacts), [id]);
  return (
    <ChangeDialog title={`Delete ${name}?`} verb="Delete" isGrave isReady={typed === name && facts !== undefined} run={run} done={`${name} is being deleted.`} onDone={() => go("/apps")} onClose={onClose}>
      {children}
      {facts === undefined ? (
        <p role="status">{term("Looking for volumes and dependent apps…")}</p>
      ) : facts instanceof Error ? (
        <p className="problem" role="alert">{term("Could not list the volumes and dependent apps.")} Data may be destroyed immediately. {sentence(facts.message)}</p>
      ) : (
        <Affected {...facts} />
      )}
      <TypeToConfirm name={name} typed={typed} onChange={setTyped} />
    </ChangeDialog>
  );
}
