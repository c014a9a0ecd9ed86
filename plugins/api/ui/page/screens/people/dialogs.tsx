/* The form for a user or a token, and the dialog that shows a link or a token once. */
import { useState } from "react";
import { changePeople, type Made, type Role, ROLES, TOKENS, USERS } from "../../data/people";
import { inRoot } from "../../data/root";
import { CERTIFICATES, useAnswer } from "../../data/store";
import type { Account, CertificateList, Me, Rights } from "../../data/types";
import { ChangeDialog, Dialog } from "../../parts/dialog";
import { Choice } from "../edit/fields";
import { term } from "../../text/compose";

const MEANINGS: Record<Role, string> = {
  viewer: "can view apps, jobs, history and logs",
  deployer: "can also deploy and set secrets",
  operator: "can also open shells and restore backups",
  admin: "has full access",
};

interface Props {
  /* The maker of a token. Missing: the form is for a user. */
  maker?: Me;
  user?: Account;
  onMade: (made: Made) => void;
  onClose: () => void;
}

export function AskRights({ maker, user, onMade, onClose }: Props) {
  const roles = ROLES.slice(0, ROLES.indexOf(maker?.role ?? "admin") + 1);
  const from: Partial<Rights> = user ?? maker ?? {};
  const [role, setRole] = useState<string>(user?.role ?? roles[1] ?? roles[0]);
  const [texts, setTexts] = useState({ name: user?.name ?? "", apps: from.apps ?? "", hosts: from.hosts ?? "", ports: from.ports ?? "" });
  const [days, setDays] = useState("90");
  const field = (key: keyof typeof texts, label: string, example: string, isRequired = false) => (
    <label className="field">
      {label}
      <input type="text" className="mono" placeholder={example} required={isRequired} autoComplete="off" autoCapitalize="off" spellCheck={false} value={texts[key]} onChange={(e) => setTexts({ ...texts, [key]: e.target.value })} />
    </label>
  );
  const deploys = role === "deployer" || role === "operator";
  const list = (text: string, counts: boolean) => (counts ? text.split(/[\s,]+/).filter(Boolean).join(",") : "");
  const rights = { role, apps: list(texts.apps, role !== "admin"), hosts: list(texts.hosts, deploys), ports: list(texts.ports, deploys) };
  const name = texts.name.trim();
  const run = () =>
    user ? changePeople("PATCH", `${USERS}/${encodeURIComponent(name)}`, rights)
    : maker ? changePeople("POST", TOKENS, { name, ...rights, seconds: Number(days) * 86_400 })
    : changePeople("POST", USERS, { name, ...rights });
  return (
    <ChangeDialog title={user ? `Change ${name}` : maker ? "Create a token" : "Add a user"} verb="Save" run={() => run().then(onMade)} done={`${name} is saved.`} onClose={onClose}>
      {!user && field("name", "Name", maker ? "ci" : "ann", true)}
      <Choice label="Role" value={role} choices={roles.map((one) => [one, `${one}: ${term(MEANINGS[one])}`])} onChange={setRole} />
      {role !== "admin" && field("apps", term("Groups, or / for all"), "/shop, /blog", true)}
      {deploys && field("hosts", "Allowed domains", "*.shop.example.org")}
      {deploys && field("ports", "Allowed public ports", "8000-8099")}
      {maker && <Choice label="Expires in" value={days} choices={["7", "30", "90", "365"].map((n) => [n, `${n} days`])} onChange={setDays} />}
    </ChangeDialog>
  );
}

/* `muster token create` prints the same line. A program must not come over an open connection. */
function Download({ address, hasOwnCa }: { address: string; hasOwnCa: boolean }) {
  const hasTls = address.startsWith("https:");
  if (!hasTls && !window.isSecureContext) return null;
  const trust = hasTls && hasOwnCa ? '--cacert "$MUSTER_CA" --capath /dev/null ' : "";
  return (
    <>
      <p>To download the CLI, run:</p>
      <pre className="line">{`curl -sS --fail-with-body ${trust}-o muster "${address}/muster/client?machine=$(uname -m)" && chmod +x muster || { grep -Is . muster; false; }`}</pre>
    </>
  );
}

export function ShowMade({ made: { link, secret, notes = [] }, onClose }: { made: Made; onClose: () => void }) {
  const host = useAnswer<CertificateList>(CERTIFICATES).data?.console;
  const address = host ? `https://${host}` : location.origin + inRoot("");
  const text = secret ?? (link && address + link);
  const [copy, setCopy] = useState("Copy");
  return (
    <Dialog title={secret ? "Copy the token now" : link ? "Send this link to the user" : "Permissions updated"} onClose={onClose}>
      {text && <pre className="once">{text}</pre>}
      {link && <p>The link lets the user choose a password. It works once, and expires after a day.</p>}
      {secret && <p>The token is not shown again. In your pipeline, set it as <code>MUSTER_TOKEN</code>, with <code>MUSTER_URL={address}</code>.{!host && <> Set <code>MUSTER_CA</code> to the path of a copy of a master's <code>/etc/muster/secure/ca.pem</code>.</>}</p>}
      {secret && <Download address={address} hasOwnCa={!host} />}
      {notes.map((note) => <p key={note} className="hint">{note}</p>)}
      <div className="buttons">
        {text && window.isSecureContext && <button type="button" onClick={() => void navigator.clipboard.writeText(text).then(() => setCopy("Copied"), () => setCopy("Not copied"))}>{copy}</button>}
        <button type="button" className="first" onClick={onClose}>Close</button>
      </div>
    </Dialog>
  );
}
