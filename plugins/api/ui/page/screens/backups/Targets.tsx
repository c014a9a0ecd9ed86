/* Where backups go. Only administrators add a target. */
import { useState } from "react";
import { addTarget, TARGETS } from "../../data/backups";
import { useAnswer } from "../../data/store";
import type { BackupTargetList } from "../../data/types";
import { Age, Card } from "../../parts/basics";
import { Copyable } from "../../parts/copy";
import { ChangeDialog, Input, useDialog } from "../../parts/dialog";
import { sentence } from "../../text/format";

const newPassword = () => Array.from(crypto.getRandomValues(new Uint8Array(24)), (n) => n.toString(16).padStart(2, "0")).join("");

export function AddTarget({ taken, onClose }: { taken: string[]; onClose: () => void }) {
  const [name, setName] = useState("");
  const [url, setUrl] = useState("");
  const [login, setLogin] = useState("");
  /* The user sees the password before the request, because its answer may get lost. */
  const [password] = useState(newPassword);
  const [isKept, setKept] = useState(false);
  const needsLogin = /^(s3|sftp):/.test(url);
  const run = () => addTarget(name, { url, password, ...(needsLogin && { login: `${login.trim()}\n` }) });
  return (
    <ChangeDialog title="Add a backup target" verb="Test and add" isReady={isKept && !taken.includes(name)} run={run} done={`The target ${name} works.`} onClose={onClose}>
      <Input label="Name" placeholder="offsite" required pattern="[a-z0-9][a-z0-9\-]*" title="Lower-case letters, digits and hyphens" value={name} onChange={setName} />
      {taken.includes(name) && <p className="problem">A target with this name already exists.</p>}
      <Input label="URL" placeholder="s3:https://s3.example.org/bucket" required value={url} onChange={(text) => setUrl(text.trim())} />
      <p className="hint">Or sftp://user@host:22//srv/backups, or a directory that is mounted on all hosts. For a target that already contains backups, use <code>muster backup target add</code> with its password.</p>
      {needsLogin && (
        <label className="field">
          {url.startsWith("s3") ? "The lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=…" : "An SSH private key without a passphrase"}
          <textarea className="mono masked" rows={3} wrap="off" required autoComplete="off" autoCapitalize="off" spellCheck={false} onChange={(e) => setLogin(e.target.value)} />
        </label>
      )}
      <p>This password encrypts the backups, and is not shown again. A lost cluster cannot be restored without it.</p>
      <Copyable text={password} />
      <label className="check"><input type="checkbox" checked={isKept} onChange={(e) => setKept(e.target.checked)} /> I have saved it outside the cluster</label>
    </ChangeDialog>
  );
}

export function TargetsCard() {
  const targets = useAnswer<BackupTargetList>(TARGETS).data?.targets;
  const { dialog, open, close } = useDialog();
  if (targets === undefined) return null;
  return (
    <Card title="Backup targets" action={<button type="button" onClick={() => open(<AddTarget taken={targets.map((one) => one.name)} onClose={close} />)}>Add target</button>}>
      {targets.length === 0 && <p className="muted">Without a target, neither volumes nor the cluster&apos;s own state are backed up.</p>}
      <ul className="items">
        {targets.map(({ name, url, hostKey, saved, problem }) => (
          <li key={name}>
            <div className="grow">
              <span className="name">{name}</span> <code>{url}</code>
              {hostKey && <div className="why">Expected SSH host key: {hostKey}</div>}
              {saved && <div className="why">The cluster&apos;s state was backed up <Age at={saved} suffix=" ago" />.</div>}
              {problem && <div className="problem">{sentence(problem)}</div>}
            </div>
          </li>
        ))}
      </ul>
      {dialog}
    </Card>
  );
}
