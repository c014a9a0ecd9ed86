/* Who gets alerts, and which alerts fire: of the cluster, or of one project. */
import { useState } from "react";
import { ALERTS, mute, removeReceiver, testReceiver, unmute } from "../../data/alerts";
import { useAnswer } from "../../data/store";
import type { AlertList, Receiver } from "../../data/types";
import { Age, Card, Status } from "../../parts/basics";
import { ChangeDialog, useDialog } from "../../parts/dialog";
import { Named } from "../../parts/names";
import { say } from "../../parts/toast";
import { Link } from "../../router";
import { titleOf } from "../../text/compose";
import { isWithin } from "../../text/deletion";
import { count, sentence } from "../../text/format";
import { AddReceiver, KINDS } from "./AddReceiver";

const MUTE_SECONDS = 2 * 3_600;

function ReceiverItem({ receiver: { name, kind, apps, waiting, sent, problem } }: { receiver: Receiver }) {
  const { dialog, open, close } = useDialog();
  const [test, setTest] = useState({ text: "", isBad: false });
  const runTest = () => {
    setTest({ text: "Sending a test…", isBad: false });
    testReceiver(name).then(() => setTest({ text: "The receiver has accepted the test.", isBad: false }), (error: Error) => setTest({ text: sentence(error.message), isBad: true }));
  };
  const scope = apps === "" ? "the whole cluster" : apps.split(",").join(", ");
  const remove = () => open(
    <ChangeDialog title={`Remove ${name}?`} verb="Remove" isGrave run={() => removeReceiver(name)} done={`${name} is removed.`} onClose={close}>
      <p>It will no longer receive alerts about {scope}.</p>
    </ChangeDialog>,
  );
  return (
    <li>
      <div className="grow">
        <span className="name">{name}</span>
        <div className="why">{KINDS[kind]?.[0] ?? kind}, for {scope}{sent && <>, last sent <Age at={sent} suffix=" ago" /></>}{waiting > 0 && `, ${count(waiting, "alert queued", "alerts queued")}`}</div>
        {problem && !test.isBad && <div className="problem">{sentence(problem)}</div>}
        <div className={test.isBad ? "problem" : "why"} role="status">{test.text}</div>
      </div>
      <button type="button" className="quiet" aria-label={`Test ${name}`} onClick={runTest}>Test</button>
      <button type="button" className="quiet" aria-label={`Remove ${name}`} onClick={remove}>Remove</button>
      {dialog}
    </li>
  );
}

const tell = (request: Promise<unknown>, done: string) => void request.then(() => say(done), (error: Error) => say(sentence(error.message)));

export function AlertsCard({ group }: { group?: string }) {
  const { data, error } = useAnswer<AlertList>(ALERTS);
  const { dialog, open, close } = useDialog();
  const title = group === undefined ? "Receivers and active alerts" : "Alerts";
  if (data === undefined) {
    return error === undefined ? null : <Card title={title}><p className="muted">{error.status === 404 ? "Alerts are not enabled. The masters lack the extension alerts." : error.message}</p></Card>;
  }
  const isOwn = ({ app = "" }: { app?: string }) => group === undefined || isWithin(app, group);
  const receivers = data.receivers.filter(({ kind, apps }) => group === undefined || (kind !== "heartbeat" && (apps || "/").split(",").some((id) => isWithin(id, group) || isWithin(group, id))));
  const add = () => open(<AddReceiver group={group} taken={data.receivers.map((one) => one.name)} onClose={close} />);
  return (
    <Card title={title} action={<button type="button" onClick={add}>Add alert</button>}>
      {receivers.length === 0 && <p className="muted">No receivers yet. Add one to be notified when something fails.</p>}
      <ul className="items">
        {receivers.map((one) => <ReceiverItem key={one.name} receiver={one} />)}
        {data.alerts.filter(isOwn).map(({ key, state, text, since, app }) => (
          <li key={key}>
            <div className="grow">
              <Status tone={state === "firing" ? "bad" : "busy"}><span>{state === "firing" ? "Firing" : "Pending"}{since && <> for <Age at={since} /></>}</span></Status>
              <div className="why"><Named text={sentence(text)} /></div>
            </div>
            {app && !data.mutes.some((one) => one.app === app) && <button type="button" className="quiet" onClick={() => tell(mute(app, MUTE_SECONDS), `${titleOf(app)} is muted.`)}>Mute for 2 h</button>}
          </li>
        ))}
        {data.mutes.filter(isOwn).map(({ app, until }) => (
          <li key={app}>
            <span className="grow muted">{titleOf(app)} is muted for <Age at={until} isAhead />.</span>
            <button type="button" className="quiet" aria-label={`Unmute ${titleOf(app)}`} onClick={() => tell(unmute(app), `${titleOf(app)} is unmuted.`)}>Unmute</button>
          </li>
        ))}
      </ul>
      {dialog}
    </Card>
  );
}

export function Alerts() {
  return (
    <>
      <div className="top">
        <div>
          <nav className="crumbs" aria-label="Breadcrumb"><Link to="/cluster">Cluster</Link></nav>
          <h1>Alerts</h1>
        </div>
      </div>
      <AlertsCard />
    </>
  );
}
