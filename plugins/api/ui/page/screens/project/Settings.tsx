/* The environment variables of a project's services, and its secrets. */
import { useState } from "react";
import { changeMembers, inUrl, SECRETS } from "../../data/changes";
import { useAnswer, useAnswers } from "../../data/store";
import type { AppPage, AppRow, Definition, SecretList } from "../../data/types";
import { ApplyNote } from "../../parts/applied";
import { Age, Card } from "../../parts/basics";
import { ChangeDialog, Input, useDialog } from "../../parts/dialog";
import { ShowValues } from "../../parts/values";
import { isWithin } from "../../text/deletion";
import { nameOf } from "../../text/format";
import { nameIn } from "../../text/projects";
import { hasStoredVariable, isUsersOwn, storedVariableIn } from "../../text/secrets";
import { HIDDEN } from "../../text/values";
import { withVariableNames } from "../../text/variables";
import { SecretName, Users } from "../secrets/Secrets";
import { SetSecret } from "../secrets/SetSecret";

const variablesOf = (app: Definition) => (app.env ?? {}) as Record<string, string | { secret: string }>;

function valueText(value: string | { secret: string }, isShown: boolean): string {
  if (typeof value !== "string") return ` is the secret ${value.secret}`;
  const whole = /^\{\{stored:(\w+)\}\}$/.exec(value);
  if (whole !== null) return ` is the stored variable ${whole[1]}`;
  return `=${isShown || value === "" ? withVariableNames(value) : HIDDEN}`;
}

interface VariableProps {
  app: string;
  /* "": the user types the name. */
  fixedName: string;
  old: string;
  isShown: boolean;
  onClose: () => void;
}

function SetVariable({ app, fixedName, old, isShown: wasShown, onClose }: VariableProps) {
  const [name, setName] = useState(fixedName);
  const [value, setValue] = useState(old);
  const [isShown, setShown] = useState(wasShown || old === "");
  const [removes, setRemoves] = useState(false);
  const membersOf = (now: Definition) => {
    if (fixedName === "" && Object.keys(variablesOf(now)).includes(name)) throw new Error(`${nameOf(app)} already has the environment variable ${name}. Change it in the list.`);
    return { env: { ...variablesOf(now), [name]: removes ? undefined : value } };
  };
  return (
    <ChangeDialog title={fixedName === "" ? `Add an environment variable to ${nameOf(app)}` : `Change ${name} of ${nameOf(app)}`} verb="Deploy" isReady={name !== fixedName || value !== old || removes}
      run={(force) => changeMembers(app, membersOf, force)} done={`${nameOf(app)} is being updated.`} onClose={onClose}>
      {fixedName === "" && <Input label="Name" placeholder="LOG_LEVEL" required value={name} onChange={(text) => setName(text.trim())} />}
      <label className="field">
        Value
        <textarea className={isShown ? "mono" : "mono masked"} rows={2} wrap="off" disabled={removes} autoComplete="off" autoCapitalize="off" spellCheck={false} value={value} onChange={(e) => setValue(e.target.value)} />
      </label>
      {old !== "" && <ShowValues isShown={isShown} onChange={setShown} />}
      {fixedName !== "" && <label className="check"><input type="checkbox" checked={removes} onChange={(e) => setRemoves(e.target.checked)} /> Remove this variable</label>}
      <p>New instances replace the running ones.</p>
      <ApplyNote id={app} />
    </ChangeDialog>
  );
}

export function Environment({ id, apps }: { id: string; apps: AppRow[] }) {
  /* The containers of a pod have variables of their own, which only its editor shows. */
  const pages = useAnswers<AppPage>(apps.filter((app) => app.containers === undefined).map((app) => `/muster/apps${inUrl(app.id)}`)).flatMap(({ data }) => data ?? []);
  const [isShown, setShown] = useState(false);
  const { dialog, open, close } = useDialog();
  const set = (app: string, name: string, old: string) => open(<SetVariable app={app} fixedName={name} old={old} isShown={isShown} onClose={close} />);
  return (
    <Card title="Environment variables" action={<ShowValues isShown={isShown} onChange={setShown} />}>
      <ul className="items">
        {pages.map((app) => (
          <li key={app.id}>
            <span className="name grow">{nameIn(id, app.id)}</span>
            <button type="button" className="quiet" aria-label={`Add variable to ${nameIn(id, app.id)}`} onClick={() => set(app.id, "", "")}>Add variable</button>
            <ul className="saved">
              {Object.entries(variablesOf(app.definition)).filter(([name, value]) => typeof value === "string" || storedVariableIn(name) === undefined).map(([name, value]) => (
                <li key={name}>
                  <code className="grow">{name}<span className="muted">{valueText(value, isShown)}</span></code>
                  {typeof value === "string" && !hasStoredVariable(value) && <button type="button" className="quiet" aria-label={`Change ${name} of ${nameIn(id, app.id)}`} onClick={() => set(app.id, name, value)}>Change</button>}
                </li>
              ))}
            </ul>
          </li>
        ))}
      </ul>
      {dialog}
    </Card>
  );
}

export function ProjectSecrets({ id }: { id: string }) {
  const all = useAnswer<SecretList>(SECRETS).data?.secrets.filter((secret) => isUsersOwn(secret) && !secret.variable);
  const { dialog, open, close } = useDialog();
  if (all === undefined) return null;
  const secrets = all.filter(({ name, apps }) => isWithin(`/${name}`, id) || apps.some((app) => isWithin(app, id)));
  const set = (name: string) => open(<SetSecret fixedName={name} prefix={`${id.slice(1)}/`} secrets={all} onClose={close} />);
  return (
    <Card title="Secrets" action={<button type="button" onClick={() => set("")}>Add secret</button>}>
      {secrets.length === 0 && <p className="muted">None yet. A secret is stored encrypted, and is never shown again.</p>}
      <ul className="items">
        {secrets.map((secret) => (
          <li key={secret.name}>
            <div className="grow"><SecretName secret={secret} /><div className="why">Updated <Age at={secret.set} suffix=" ago" /> · <Users secret={secret} /></div></div>
            <button type="button" className="quiet" aria-label={`Set ${secret.name}`} onClick={() => set(secret.name)}>Set</button>
          </li>
        ))}
      </ul>
      {dialog}
    </Card>
  );
}
