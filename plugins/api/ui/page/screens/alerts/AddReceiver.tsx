/* The form for a receiver of alerts. */
import { useState } from "react";
import { setReceiver } from "../../data/alerts";
import { useMe, useRole } from "../../data/people";
import { ChangeDialog, Input } from "../../parts/dialog";
import { Choice } from "../edit/fields";
import { term, terms } from "../../text/compose";

export const KINDS: Record<string, [title: string, example: string] | undefined> = {
  slack: ["Slack", "https://hooks.slack.com/services/…"],
  discord: ["Discord", "https://discord.com/api/webhooks/…"],
  ntfy: ["ntfy", "https://ntfy.example.org/ops"],
  mail: ["Email", "smtp://mail.example.org:587"],
  webhook: ["Webhook", "https://example.org/alerts"],
  alertmanager: ["Alertmanager", "https://alerts.example.org:9093"],
  heartbeat: ["Heartbeat", "https://example.org/ping"],
};

const itemsOf = (text: string): string[] => text.split(/[\s,]+/).filter(Boolean);

/* With `group`, the receiver hears only of that group. */
export function AddReceiver({ group, taken, onClose }: { group?: string; taken: string[]; onClose: () => void }) {
  const [isAdmin, me] = [useRole("admin"), useMe()];
  const [kind, setKind] = useState("slack");
  const [texts, setTexts] = useState({ name: "", url: "", apps: group ?? me?.apps ?? "", from: "", to: "", user: "", password: "" });
  const bound = (key: keyof typeof texts) => ({ value: texts[key], onChange: (text: string) => setTexts({ ...texts, [key]: text }) });
  const kinds = Object.keys(KINDS).filter((one) => one !== "heartbeat" || (isAdmin && group === undefined));
  const hasLogin = kind !== "slack" && kind !== "discord";
  const name = texts.name.trim();
  const run = () => {
    const settings = {
      kind,
      url: texts.url.trim(),
      ...(kind !== "heartbeat" && { apps: itemsOf(texts.apps).map((id) => id.replace(/^\/?/, "/")).join(",") }),
      ...(kind === "mail" && { from: texts.from.trim(), to: itemsOf(texts.to).join(",") }),
      ...(hasLogin && { user: texts.user, password: texts.password }),
    };
    return setReceiver(name, Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== "")));
  };
  return (
    <ChangeDialog title="Add an alert" verb={taken.includes(name) ? "Replace" : "Add"} run={run} done={`${name} was saved. Send a test to check that messages arrive.`} onClose={onClose}>
      <p>{kind === "heartbeat" ? "The leader calls this URL every minute. Your monitoring service alerts you when the calls stop." : terms`The receiver is notified when an app${group === undefined ? "" : ` of ${group}`} is down, and when a release, job or backup fails.`}</p>
      <Input label="Name" placeholder="team" required pattern="[a-z0-9][a-z0-9\-]*" title="Lower-case letters, digits and hyphens" {...bound("name")} />
      {taken.includes(name) && <p className="problem">This replaces the receiver that has this name.</p>}
      <Choice label="Send to" value={kind} choices={kinds.map((one) => [one, KINDS[one]?.[0] ?? one])} onChange={setKind} />
      <Input label="URL" placeholder={KINDS[kind]?.[1]} required {...bound("url")} />
      {kind === "mail" && <Input label="Sender" placeholder="muster@example.org" required {...bound("from")} />}
      {kind === "mail" && <Input label="Recipients" placeholder="ops@example.org" required {...bound("to")} />}
      {hasLogin && (
        <div className="row two-fields">
          <Input label="User (optional)" {...bound("user")} />
          <Input label="Password" className="mono masked" {...bound("password")} />
        </div>
      )}
      {group === undefined && kind !== "heartbeat" && <Input label={term(isAdmin ? "Groups (leave empty for the whole cluster)" : "Groups")} placeholder="/shop, /blog" {...bound("apps")} />}
      <p className="hint">The URL is stored encrypted, and is never shown again.</p>
    </ChangeDialog>
  );
}
