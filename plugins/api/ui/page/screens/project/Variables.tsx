/* The stored variables of a project. No response of the master has a value. */
import { useRef, useState } from "react";
import { SECRETS } from "../../data/changes";
import { useAnswer } from "../../data/store";
import type { Secret, SecretList, StoredVariable } from "../../data/types";
import { deployOrder, deployStored, removeVariable, setVariable, useVariableStates } from "../../data/variables";
import { Age, Breakable, Card, Loading, Notice, Status } from "../../parts/basics";
import { ChangeDialog, Input, TypeToConfirm, useDialog } from "../../parts/dialog";
import { UserLinks } from "../../parts/names";
import { trimmedValue, variableProblem } from "../../text/secrets";
import { importNotes, importsOf, secretOfVariable, variableNameProblem, variablesOf } from "../../text/variables";
import { OrderDialog } from "./orders";

type Variable = NonNullable<Secret["variable"]>;

/* If fixedName is "", the user types the name. */
export function SetVariable({ project, fixedName, secrets, onClose }: { project: string; fixedName: string; secrets: Secret[]; onClose: () => void }) {
  const [name, setName] = useState(fixedName);
  /* React would copy a value that it controls into the document. SetSecret.tsx explains the field's attributes. */
  const typed = useRef<HTMLTextAreaElement>(null);
  const stored = secrets.find((secret) => secret.name === secretOfVariable(project, name));
  const states = useVariableStates(project);
  const state = states?.find((one) => one.name === name);
  const [wantsDeploy, setWantsDeploy] = useState(true);
  const deploys = wantsDeploy && state?.deployable === true;
  const run = async (cancels: boolean) => {
    const value = trimmedValue(new TextEncoder().encode(typed.current?.value ?? ""));
    const problem = variableNameProblem(project, name) || variableProblem(value);
    if (problem !== "") throw new Error(problem);
    await setVariable(project, name, value);
    if (deploys) await deployStored(project, name, cancels);
  };
  return (
    <ChangeDialog title={fixedName === "" ? "Add a variable" : `Set ${name}`} verb={deploys ? "Store and deploy" : "Store"} locked="this project"
      isReady={name !== "" && states !== undefined} run={run} done={`The variable ${name} is stored${deploys ? ", and is being deployed" : ""}.`} onClose={onClose}>
      {fixedName === "" && <Input label="Name" placeholder="DB_PASSWORD" value={name} onChange={(text) => setName(text.trim())} />}
      <label className="field">
        Value
        <textarea ref={typed} className="mono masked" rows={2} wrap="off" autoComplete="off" autoCorrect="off" autoCapitalize="off" spellCheck={false} />
      </label>
      {state?.deployable && <label className="check"><input type="checkbox" checked={wantsDeploy} onChange={(e) => setWantsDeploy(e.target.checked)} /> Deploy now</label>}
      <p>
        {stored && <b>This replaces the stored value. </b>}
        {deploys ? "Running services that use it are replaced, and jobs get it at their next run. You can roll this release back."
          : <>No service is restarted. The next <code>muster compose up</code> of {project.slice(1)} deploys the value.</>}
      </p>
      {state?.why && <div className="undone" role="note">{state.why}</div>}
      {importNotes(importsOf(secrets, project), name, stored === undefined).map((text) => <div key={text} className="undone" role="note">{text}</div>)}
    </ChangeDialog>
  );
}

export function RemoveVariable({ variable: { project, name, users }, onClose }: { variable: Variable; onClose: () => void }) {
  const [typed, setTyped] = useState("");
  return (
    <ChangeDialog title={`Remove ${name}?`} verb="Remove" isGrave isReady={typed === name} run={() => removeVariable(project, name)} done={`The variable ${name} is removed.`} onClose={onClose}>
      <p>Running services and earlier releases keep their value. This cannot be undone, and no command prints the stored value.</p>
      {users.length > 0 && <div className="undone" role="note"><b>The next deploy needs a value for it,</b> because it is used by <UserLinks ids={users} />.</div>}
      <TypeToConfirm name={name} typed={typed} onChange={setTyped} />
    </ChangeDialog>
  );
}

function StateMark({ state }: { state?: StoredVariable["state"] }) {
  if (state === "deploying") return <> <Status tone="busy">Deploying</Status></>;
  return state === "pending" || state === "needs_up" ? <> <Status tone="off">Not deployed</Status></> : null;
}

export function Variables({ id }: { id: string }) {
  const { data, error } = useAnswer<SecretList>(SECRETS);
  const states = useVariableStates(id);
  const { dialog, open, close } = useDialog();
  if (data === undefined) return error ? <Notice tone="bad" title="Could not load the variables."><p>{error.message}</p></Notice> : <Loading />;
  const rows = variablesOf(data.secrets, id).flatMap(({ variable, set }) => (variable ? [{ variable, set, state: states?.find(({ name }) => name === variable.name) }] : []));
  const filesOf = (name: string) => importsOf(data.secrets, id).filter(({ file }) => file.stored.includes(name)).map(({ file }) => file.path).join(", ");
  const set = (name: string) => open(<SetVariable project={id} fixedName={name} secrets={data.secrets} onClose={close} />);
  const deploy = (names: string[]) => open(<OrderDialog id={id} order={deployOrder(names)} onClose={close} />);
  const pending = states?.filter(({ state }) => state === "pending").map(({ name }) => name) ?? [];
  return (
    <Card title="Stored variables" action={<>{pending.length > 1 && <button type="button" onClick={() => deploy(pending)}>Deploy all</button>}<button type="button" onClick={() => set("")}>Add variable</button></>}>
      <p className="why">The Compose file refers to these as <code>{"${NAME}"}</code>. Values are encrypted, and are never shown. A new value takes effect when you deploy it, here or with <code>muster compose up</code>.</p>
      {rows.length === 0 && <p className="muted">None yet. To store all variables of a file, run <code>muster compose variables import .env</code>.</p>}
      <ul className="items variables">
        {rows.map(({ variable, set: at, state }) => (
          <li key={variable.name}>
            <div className="grow">
              <span className="mono name"><Breakable text={variable.name} /></span><StateMark state={state?.state} />
              <div className="why">{variable.users.length === 0 ? "No deployed service uses it" : <>Used by <UserLinks ids={variable.users} /></>}</div>
              {state?.why && <div className="why">{state.why}</div>}
              <div className="hint">Updated <Age at={at} suffix=" ago" />{filesOf(variable.name) && `, imported from ${filesOf(variable.name)}`}</div>
            </div>
            {state?.state === "pending" && <button type="button" className="quiet" aria-label={`Deploy ${variable.name}`} onClick={() => deploy([variable.name])}>Deploy</button>}
            <button type="button" className="quiet" aria-label={`Set ${variable.name}`} onClick={() => set(variable.name)}>Set</button>
            <button type="button" className="quiet faint" aria-label={`Remove ${variable.name}`} onClick={() => open(<RemoveVariable variable={variable} onClose={close} />)}>Remove</button>
          </li>
        ))}
      </ul>
      {dialog}
    </Card>
  );
}
