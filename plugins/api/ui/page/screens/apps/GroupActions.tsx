/* Changes of a whole group of apps. The buttons appear when the list shows one group. */
import { useState } from "react";
import { deleteGroup, inUrl, scaleGroup, SECRETS } from "../../data/changes";
import { JOBS } from "../../data/jobs";
import { projectUrl } from "../../data/projects";
import { useAnswer, useAnswers } from "../../data/store";
import type { AppPage, AppRow, BriefJobList, SecretList, VolumeList } from "../../data/types";
import { volumesUrl } from "../../data/volumes";
import { GroupApplyNote } from "../../parts/applied";
import { DeleteDialog } from "../../parts/deletion";
import { ChangeDialog } from "../../parts/dialog";
import { Menu } from "../../parts/menu";
import { isMore, SplitWarning } from "../../parts/scaling";
import { Link, toProject } from "../../router";
import { pathOfJob } from "../../text/compose";
import { isWithin } from "../../text/deletion";
import { hasRole } from "../../text/domains";
import { count } from "../../text/format";
import { isUsersOwn } from "../../text/secrets";

interface Props {
  group: string;
  /* All apps in the group and its subgroups. */
  apps: AppRow[];
}

function Scale({ group, apps, onClose }: Props & { onClose: () => void }) {
  const [text, setText] = useState("2");
  const factor = Number(text.replace(",", "."));
  const isReady = text !== "" && Number.isFinite(factor) && factor >= 0;
  const before = apps.reduce((sum, app) => sum + app.instances, 0);
  /* The server rounds up for each app. */
  const after = apps.reduce((sum, app) => sum + Math.ceil(app.instances * factor), 0);
  const { data, error } = useAnswer<VolumeList>(volumesUrl(group));
  const owners = new Set(data?.volumes.filter((v) => !["kept", "releasing", "dropped", "held"].includes(v.state)).map((v) => v.app));
  const growing = apps.filter((app) => isMore(app.instances, Math.ceil(app.instances * factor))).map((app) => app.id);
  const withVolumes = growing.filter((id) => (data ? owners.has(id) : error !== undefined));
  const pages = useAnswers<AppPage>(data ? withVolumes.map((id) => `/muster/apps${inUrl(id)}`) : []);
  const split = withVolumes.filter((_, n) => !hasRole(pages[n]?.data?.definition ?? {}));
  const isKnown = growing.length === 0 || data !== undefined || error !== undefined;
  return (
    <ChangeDialog title={`Scale ${group}`} verb="Scale" isReady={isReady && isKnown} isGrave={split.length > 0} run={(force) => scaleGroup(group, factor, force)} done={`${group} is being scaled.`} onClose={onClose}>
      <label className="field">
        Multiply the instances of each app by
        <input type="text" inputMode="decimal" value={text} autoFocus onFocus={(e) => e.target.select()} onChange={(e) => setText(e.target.value)} />
      </label>
      <p className="muted">{isReady ? `${count(before, "instance becomes", "instances become")} ${after.toLocaleString("en")}.` : "Type a number, such as 2 or 0.5."}</p>
      <SplitWarning ids={split} isUnsure={!data} />
      <GroupApplyNote group={group} />
    </ChangeDialog>
  );
}

function Delete({ group, apps, onClose }: Props & { onClose: () => void }) {
  const jobs = useAnswer<BriefJobList>(`${JOBS}?brief=true`).data?.jobs.map((job) => job.id).filter((id) => isWithin(pathOfJob(id), group)) ?? [];
  const secrets = useAnswer<SecretList>(SECRETS).data?.secrets.filter((secret) => isUsersOwn(secret) && isWithin(`/${secret.name}`, group)).map(({ name, variable }) => variable?.name ?? name) ?? [];
  const isProject = useAnswer(projectUrl(group)).data !== undefined;
  return (
    <DeleteDialog id={group} name={group} run={(force) => deleteGroup(group, force)} onClose={onClose}>
      <p>This stops and removes {count(apps.length, "app")} in this group and its subgroups. This cannot be undone.</p>
      {jobs.length > 0 && <p className="problem">These jobs are kept, with their schedules: {jobs.join(", ")}.</p>}
      {secrets.length > 0 && <p className="problem">These secrets are kept: {secrets.join(", ")}.</p>}
      {isProject && jobs.length + secrets.length > 0 && <p>To remove more than the apps, delete <Link to={toProject(group)}>the project</Link>.</p>}
    </DeleteDialog>
  );
}

export function GroupActions({ group, apps }: Props) {
  const [question, setQuestion] = useState<"scale" | "delete" | null>(null);
  const close = () => setQuestion(null);
  const items = [
    { text: "Scale all apps", act: () => setQuestion("scale") },
    { text: "Delete the group", isGrave: true, act: () => setQuestion("delete") },
  ];
  return (
    <>
      <Menu label={`Change group ${group}`} items={items}>Change group</Menu>
      {question === "scale" && <Scale group={group} apps={apps} onClose={close} />}
      {question === "delete" && <Delete group={group} apps={apps} onClose={close} />}
    </>
  );
}
