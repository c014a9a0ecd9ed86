/* Set a secret in two steps: the value, and then what it would change. The value exists only in
 * the state of these dialogs and in the bodies of their requests. */
import { type FormEvent, type KeyboardEvent, useRef, useState } from "react";
import { setSecret, trySecret } from "../../data/changes";
import type { Secret, SecretChange } from "../../data/types";
import { SecretApplyNote } from "../../parts/applied";
import { ChangeDialog, Dialog } from "../../parts/dialog";
import { Named } from "../../parts/names";
import { term, titleOf } from "../../text/compose";
import { count, sentence, size } from "../../text/format";
import { NAME_RULE, secretName, trimmedValue, VALUE_MAX_BYTES } from "../../text/secrets";

interface Plan extends SecretChange {
  value: Uint8Array;
  isTrimmed: boolean;
}

interface Props {
  /* "": the user types the name. */
  fixedName: string;
  /* The proposed beginning of a new name. */
  prefix?: string;
  secrets: Secret[];
  onClose: () => void;
}

async function planOf(typedName: string, source: Blob, isExact: boolean): Promise<Plan> {
  const name = secretName(typedName);
  if (name === null) throw new Error(NAME_RULE);
  if (source.size > VALUE_MAX_BYTES) throw new Error("The value is larger than the limit of 256 KiB.");
  const given = new Uint8Array(await source.arrayBuffer());
  const value = isExact ? given : trimmedValue(given);
  if (value.length === 0 && !isExact) throw new Error('The value is empty. To store it anyway, choose "Store exact bytes".');
  return { ...(await trySecret(name, value)), value, isTrimmed: value !== given };
}

function AskValue({ fixedName, prefix = "", onPlan, onClose }: Omit<Props, "secrets"> & { onPlan: (plan: Plan) => void }) {
  const [name, setName] = useState(fixedName || prefix);
  /* React would copy a value that it controls into the document. */
  const typed = useRef<HTMLTextAreaElement>(null);
  const [file, setFile] = useState<File>();
  const [isExact, setExact] = useState(false);
  const [problem, setProblem] = useState("");
  const [isBusy, setBusy] = useState(false);
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (isBusy) return;
    setBusy(true);
    planOf(name, file ?? new Blob([typed.current?.value ?? ""]), isExact).then(onPlan, (error: Error) => {
      setProblem(sentence(error.message));
      setBusy(false);
    });
  };
  const onKey = (event: KeyboardEvent) => event.key === "Enter" && (event.ctrlKey || event.metaKey) && submit(event);
  return (
    <Dialog title={fixedName === "" ? "Add a secret" : `Set the secret ${fixedName}`} onClose={onClose}>
      <form autoComplete="off" onSubmit={submit} onKeyDown={onKey} onChange={() => setProblem("")}>
        {fixedName === "" && (
          <label className="field">
            Name
            <input type="text" className="mono" placeholder="shop/db" autoComplete="off" autoCapitalize="off" spellCheck={false} value={name} onChange={(e) => setName(e.target.value)} />
          </label>
        )}
        {/* A browser offers to save the text of a password field, and a field with a name can end
          * up in an address. A spelling checker may send the text elsewhere. Chromium takes very long
          * to wrap a long masked line. */}
        <label className="field">
          Value
          <textarea ref={typed} className="mono masked" rows={3} wrap="off" disabled={file !== undefined} autoComplete="off" autoCorrect="off" autoCapitalize="off" spellCheck={false} />
        </label>
        <label className="field file">
          Or a file
          <input type="file" onChange={(e) => setFile(e.target.files?.[0])} />
        </label>
        <label className="check">
          <input type="checkbox" checked={isExact} onChange={(e) => setExact(e.target.checked)} /> Store exact bytes
        </label>
        <p className="hint">Otherwise, the trailing newline is removed from a single-line value.</p>
        {problem !== "" && <p className="problem" role="alert">{problem}</p>}
        <div className="buttons">
          <button type="button" onClick={onClose}>Cancel</button>
          <button type="submit" className="first" disabled={isBusy} title="Ctrl Enter">Continue</button>
        </div>
      </form>
    </Dialog>
  );
}

export function SetSecret({ fixedName, prefix, secrets, onClose }: Props) {
  const [plan, setPlan] = useState<Plan | null>(null);
  if (plan === null) return <AskValue fixedName={fixedName} prefix={prefix} onPlan={setPlan} onClose={onClose} />;
  const { name, value, changed, apps } = plan;
  const rolls = apps.length > 0;
  const what = `${size(value.length)}${plan.isTrimmed ? ", without the trailing newline" : ""}`;
  const stored = secrets.find((secret) => secret.name === name);
  const jobs = stored?.jobs ?? [];
  return (
    <ChangeDialog title={`Store the secret ${name}?`} verb={changed || !rolls ? "Store" : "Deploy"} isReady={changed || rolls} locked="an app that uses this secret" run={(force) => setSecret(name, value, force)} done={`The secret ${name} is stored${rolls ? ", and is being deployed" : ""}.`} doneLink={rolls ? "/deployments" : undefined} onClose={onClose}>
      <p>{!changed ? "The secret already has this value." : stored ? `The new value (${what}) replaces the stored one.` : `The value is ${what}.`}</p>
      <p>{rolls ? `The value is deployed to ${count(apps.length, term("app"))}, whose instances are replaced:` : term("No app is restarted.")}</p>
      {rolls && <ul className="affected" tabIndex={0}>{apps.map((id) => <li key={id}><Named text={id} /></li>)}</ul>}
      {changed && jobs.length > 0 && <p>The next runs of {jobs.length === 1 ? `the job ${titleOf(jobs[0])}` : count(jobs.length, "job")} get the new value.</p>}
      {changed && <SecretApplyNote name={name} />}
    </ChangeDialog>
  );
}
