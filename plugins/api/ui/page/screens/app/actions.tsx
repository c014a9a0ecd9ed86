/* The buttons of an app, and the confirmation dialog of each button. */
import { type ReactNode, useEffect, useState } from "react";
import { changeMembers, deleteApp, inUrl, resetDelay, restartApp, scaleApp } from "../../data/changes";
import { useRole } from "../../data/people";
import type { Order } from "../../data/projects";
import { useAnswer } from "../../data/store";
import type { AppPage, AppRow, ProjectPage } from "../../data/types";
import { ApplyNote, ReturnNote } from "../../parts/applied";
import { DeleteDialog } from "../../parts/deletion";
import { ChangeDialog, Input, useDialog } from "../../parts/dialog";
import { Menu } from "../../parts/menu";
import { For } from "../../parts/role";
import { isMore, keepsDataApart, SplitWarning } from "../../parts/scaling";
import { say } from "../../parts/toast";
import { go, Link, toApp } from "../../router";
import { speaksCompose, term } from "../../text/compose";
import { count, nameOf, withoutOwnRegistry } from "../../text/format";
import { isService } from "../../text/projects";
import { withMember } from "../edit/members";
import { OrderDialog } from "../project/orders";

type Question = "scale" | "restart" | "suspend" | "resume" | "delete";

interface AskProps {
  app: AppRow;
  onClose: () => void;
}

export function Scale({ app, onClose }: AskProps) {
  const [text, setText] = useState(String(app.instances));
  const wanted = /^\d{1,7}$/.test(text) ? Number(text) : null;
  /* A row of the list has no definition. */
  const known = (app as Partial<AppPage>).definition;
  const { data, error } = useAnswer<AppPage>(known ? null : `/muster/apps${inUrl(app.id)}`);
  const definition = known ?? data?.definition;
  const owner = ((app as Partial<AppPage>).fields ?? data?.fields)?.find((field) => field.owns_instances && field.has_plugin);
  const grows = isMore(app.instances, wanted ?? 0);
  const splits = grows && (definition ? keepsDataApart(definition) : error !== undefined);
  const isReady = wanted !== null && wanted !== app.instances && (!grows || splits || definition !== undefined);
  return (
    <ChangeDialog title={`Scale ${nameOf(app.id)}`} verb="Scale" isReady={isReady} isGrave={splits} run={(force) => scaleApp(app, wanted ?? app.instances, force)} done={`${nameOf(app.id)} is scaling to ${count(wanted ?? 0, "instance")}.`} onClose={onClose}>
      <label className="field">
        Instances
        <input type="number" min={0} value={text} autoFocus onFocus={(e) => e.target.select()} onChange={(e) => setText(e.target.value)} />
      </label>
      <p className="muted">{count(app.instances, "instance")} currently requested, {app.running} running.</p>
      {owner && <p>“{owner.name}” sets the number of instances, so it may override your value. {term("Scale to 0 to stop the app.")}</p>}
      {splits && <SplitWarning ids={[app.id]} isUnsure={!definition} />}
      {!owner && <ApplyNote id={app.id} />}
    </ChangeDialog>
  );
}

export function ChangeImage({ app, onClose }: AskProps) {
  const old = withoutOwnRegistry(app.image ?? "");
  const [image, setImage] = useState(old);
  const run = (force: boolean) => changeMembers(app.id, (now) => ({ container: withMember(now, "container.docker.image", image).container }), force);
  return (
    <ChangeDialog title={`Change the image of ${nameOf(app.id)}`} verb="Deploy" isReady={image !== "" && image !== old} run={run} done={`${nameOf(app.id)} is being updated.`} onClose={onClose}>
      <Input label="Image" value={image} onChange={(text) => setImage(text.trim())} />
      <p>New instances replace the running ones.</p>
      <ApplyNote id={app.id} />
    </ChangeDialog>
  );
}

function Delete({ app, onClose }: AskProps) {
  return (
    <DeleteDialog id={app.id} name={nameOf(app.id)} run={(force) => deleteApp(app, force)} onClose={onClose}>
      <p>This stops {app.running === 0 ? "nothing, because no instance runs," : count(app.running, "instance")} and removes the {speaksCompose() ? "service" : "definition with its old versions"}. This cannot be undone.</p>
      <ReturnNote id={app.id} />
    </DeleteDialog>
  );
}

function dialogOf(question: Question, app: AppRow, onClose: () => void): ReactNode {
  const name = nameOf(app.id);
  switch (question) {
    case "scale":
      return <Scale app={app} onClose={onClose} />;
    case "delete":
      return <Delete app={app} onClose={onClose} />;
    case "restart":
      return (
        <ChangeDialog title={`Restart ${name}?`} verb="Restart" run={(force) => restartApp(app, force)} done={`${name} is restarting.`} onClose={onClose}>
          <p>{term("New instances replace the old ones. An app with a writable volume stops first.")}</p>
        </ChangeDialog>
      );
    case "suspend":
      return (
        <ChangeDialog title={`Suspend ${name}?`} verb="Suspend" run={(force) => scaleApp(app, 0, force)} done={`${name} is being suspended.`} onClose={onClose}>
          <p>All instances stop. The definition stays, and you can start the app again at any time.</p>
          <ApplyNote id={app.id} />
        </ChangeDialog>
      );
    case "resume":
      return (
        <ChangeDialog title={`Resume ${name}?`} verb="Resume" run={(force) => scaleApp(app, 1, force)} done={`${name} is being resumed.`} onClose={onClose}>
          <p>One instance starts on every host that matches the app.</p>
        </ChangeDialog>
      );
  }
}

/* An app with everyHost also has no instances if no host matches it. It waits then. */
export const isSuspended = (app: AppRow): boolean => app.instances === 0 && app.status !== "waiting" && app.holdsOnly !== true && app.retired !== true;

const retryItems = (app: AppRow) => (["failing", "waiting"].includes(app.status_now ?? app.status)
  ? [{ text: "Try again now", act: () => void resetDelay(app.id).then(() => say("The next attempt starts now."), (e: Error) => say(e.message)) }]
  : []);

/* A Compose service is stopped and started by its project, which remembers its number of instances. */
export function ServiceActions({ app, project }: { app: AppPage; project: ProjectPage }) {
  const { dialog, open, close } = useDialog();
  const mayChange = useRole("deployer", project.id) && app.may_change !== false;
  if (!mayChange) return <span className="muted">You do not have permission to change this service.</span>;
  const order = (action: Order["action"]) => () => open(<OrderDialog id={project.id} order={{ action, services: [app.id] }} onClose={close} />);
  const isStopped = project.apps.some((one) => one.id === app.id && one.stopped);
  const more = [
    { text: "Change image", act: () => open(<ChangeImage app={app} onClose={close} />) },
    { text: "Edit as JSON", act: () => go(`/edit${inUrl(app.id)}`) },
    ...retryItems(app),
    { text: "Delete", isGrave: true, act: () => open(<Delete app={app} onClose={close} />) },
  ];
  return (
    <div className="actions">
      {(isStopped || app.status === "finished" || app.given_up !== undefined) && <button type="button" className="first" onClick={order("start")}>Start</button>}
      {!isStopped && app.instances > 0 && <><button type="button" onClick={order("stop")}>Stop</button><button type="button" onClick={order("restart")}>Restart</button></>}
      {app.definition.everyHost !== true && isService(app) && <button type="button" onClick={() => open(<Scale app={app} onClose={close} />)}>Scale</button>}
      <Menu label="More actions" items={more}>More</Menu>
      {dialog}
    </div>
  );
}

export function Actions({ app }: { app: AppPage }) {
  const [question, setQuestion] = useState<Question | null>(null);
  useEffect(() => setQuestion(null), [app.id]);
  const isRefused = app.may_change === false;
  /* The hosts decide the number of instances of such an app. While none matches, the server
   * takes 0 for that number, and would not suspend the app. */
  const isOnEveryHost = app.definition.everyHost === true;
  const [first, firstText]: [Question, string] = !isOnEveryHost ? ["scale", "Scale"] : isSuspended(app) ? ["resume", "Resume"] : ["suspend", "Suspend"];
  const clone = { text: "Clone", act: () => go(`/create?from=${encodeURIComponent(app.id)}`) };
  const more = isRefused ? [clone] : [
    clone,
    ...(app.instances > 0 && !isOnEveryHost ? [{ text: "Suspend", act: () => setQuestion("suspend") }] : []),
    ...retryItems(app),
    { text: "Delete", isGrave: true, act: () => setQuestion("delete") },
  ];
  return (
    <div className="actions">
      {isRefused && <span className="muted">You do not have permission to change this app.</span>}
      <button type="button" disabled={isRefused || (first === "suspend" && app.instances === 0)} onClick={() => setQuestion(first)}>{firstText}</button>
      <button type="button" disabled={isRefused} onClick={() => setQuestion("restart")}>Restart</button>
      {isRefused ? <button type="button" disabled>Edit</button> : <Link className="button" to={`/edit${toApp(app.id).slice("/apps".length)}`}>Edit</Link>}
      <For least="deployer"><Menu label="More actions" items={more}>More</Menu></For>
      {question !== null && dialogOf(question, app, () => setQuestion(null))}
    </div>
  );
}
