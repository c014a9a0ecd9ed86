/* The stored secrets, and the apps and jobs that use them. No answer of the master has a value. */
import { useState } from "react";
import { deleteSecret, SECRETS } from "../../data/changes";
import { useAnswer } from "../../data/store";
import type { Secret, SecretList } from "../../data/types";
import { Age, Breakable, Empty, Loading, Notice, Status } from "../../parts/basics";
import { ChangeDialog, TypeToConfirm } from "../../parts/dialog";
import { UserLinks } from "../../parts/names";
import { For } from "../../parts/role";
import { speaksCompose, term } from "../../text/compose";
import { count } from "../../text/format";
import { isUsersOwn } from "../../text/secrets";
import { RemoveVariable, SetVariable } from "../project/Variables";
import { SetSecret } from "./SetSecret";

const usersOf = ({ apps, jobs = [], variable }: Secret): string[] => variable?.users ?? [...apps, ...jobs];

const labelOf = ({ name, variable }: Secret): string => variable?.name ?? name;

export function SecretName({ secret }: { secret: Secret }) {
  return (
    <>
      <span className="mono name"><Breakable text={labelOf(secret)} /></span>
      {secret.variable && <span className="muted"> variable of {secret.variable.project.slice(1)}</span>}
    </>
  );
}

export function Users({ secret }: { secret: Secret }) {
  const [users, { outdated }] = [usersOf(secret), secret];
  return (
    <>
      {users.length === 0 ? <span className="muted">{term("No app or job uses it")}</span> : <UserLinks ids={users} />}
      {outdated.length > 0 && <div className="why"><Status tone="busy">Using an older value:</Status> <UserLinks ids={outdated} /></div>}
    </>
  );
}

function Delete({ secret, onClose }: { secret: Secret; onClose: () => void }) {
  const [users, { name }] = [usersOf(secret), secret];
  const [typed, setTyped] = useState("");
  return (
    <ChangeDialog title={`Delete the secret ${name}?`} verb="Delete" isGrave isReady={users.length === 0 && typed === name} run={() => deleteSecret(name)} done={`The secret ${name} is deleted.`} onClose={onClose}>
      {users.length > 0 ? <p>It cannot be deleted, because it is used by <UserLinks ids={users} />. Remove it from {users.length === 1 ? "there" : "all of them"} first.</p> : (
        <>
          <p>{term("This removes its older values too, so they will be missing if you roll an app back to a version that used them. This cannot be undone.")}</p>
          <TypeToConfirm name={name} typed={typed} onChange={setTyped} />
        </>
      )}
    </ChangeDialog>
  );
}

export function Secrets() {
  const { data, error } = useAnswer<SecretList>(SECRETS);
  /* The name of the secret that is being set. "": a new one. */
  const [setting, setSetting] = useState<string | null>(null);
  const [deleting, setDeleting] = useState<Secret | null>(null);
  if (data === undefined) {
    if (error === undefined) return <Loading />;
    return (
      <Notice tone={error.status === 404 ? "off" : "bad"} title="Could not load the secrets.">
        <p>{error.status === 404 ? "Secrets are not enabled. The masters run no app scheduler, or --api does not include the secrets plugin." : error.message}</p>
      </Notice>
    );
  }
  const [secrets, { problems }] = [data.secrets.filter(isUsersOwn), data];
  const variable = secrets.find(({ name }) => name === setting)?.variable;
  return (
    <>
      <div className="top">
        <div>
          <h1>Secrets</h1>
          {secrets.length > 0 && <p>{count(secrets.length, "secret")}. Stored values cannot be viewed.</p>}
        </div>
        <span className="grow" />
        <For least="deployer"><button type="button" className="first" onClick={() => setSetting("")}>Add secret</button></For>
      </div>
      {(problems.length > 0 || data.key === undefined) && (
        <Notice tone="bad" title={data.key === undefined ? "Secrets cannot be set, because the leader has no encryption key." : "The encryption key for secrets needs attention."}>
          {problems.map((text) => <p key={text}>{text}</p>)}
          {problems.length === 0 && <p>Run <code>muster secret key create</code> on one master, and give the key to the others with <code>muster secret key import</code>.</p>}
        </Notice>
      )}
      {secrets.length === 0 ? (
        <Empty title="No secrets yet"><p>A secret is a password or a key that the masters keep encrypted. {term("An app")} references it in <code>secrets</code>{!speaksCompose() && <> or <code>files</code></>}, and receives it as an environment variable or a file.</p></Empty>
      ) : (
        <div className="card">
          <table className="secrets">
            <thead>
              <tr><th scope="col">Secret</th><th scope="col" className="wide">Used by</th><th scope="col" className="wide num">Updated</th><th scope="col"><span className="sr-only">Actions</span></th></tr>
            </thead>
            <tbody>
              {secrets.map((secret) => (
                <tr key={secret.name}>
                  <td className="flexible">
                    <SecretName secret={secret} />
                    <div className="narrow why"><div>updated <Age at={secret.set} suffix=" ago" /></div><Users secret={secret} /></div>
                  </td>
                  <td className="flexible wide"><Users secret={secret} /></td>
                  <td className="wide num"><Age at={secret.set} suffix=" ago" /></td>
                  <td className="num">
                    <For least="deployer"><button type="button" className="quiet" aria-label={`Set ${labelOf(secret)}`} onClick={() => setSetting(secret.name)}>Set</button></For>
                    <For least="deployer"><button type="button" className="quiet" aria-label={`Delete ${labelOf(secret)}`} onClick={() => setDeleting(secret)}>Delete</button></For>
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {secrets.some((secret) => secret.outdated.length > 0) && <p className="hint">{term("After a rollback, an app uses an older value. Set the latest value again to deploy it to that app.")}</p>}
      {variable && <SetVariable project={variable.project} fixedName={variable.name} secrets={data.secrets} onClose={() => setSetting(null)} />}
      {setting !== null && !variable && <SetSecret fixedName={setting} secrets={secrets} onClose={() => setSetting(null)} />}
      {deleting?.variable && <RemoveVariable variable={deleting.variable} onClose={() => setDeleting(null)} />}
      {deleting !== null && !deleting.variable && <Delete secret={deleting} onClose={() => setDeleting(null)} />}
    </>
  );
}
