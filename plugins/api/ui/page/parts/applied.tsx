/* Says whether the next `muster apply` undoes a change that was made by hand. */
import { projectUrl } from "../data/projects";
import { useAnswer } from "../data/store";
import type { ProjectApp, ProjectPage } from "../data/types";
import { term } from "../text/compose";
import { groupOf, nameOf } from "../text/format";
import { shortMembers } from "../text/projects";
import { Notice } from "./basics";
import { Copyable } from "./copy";

/* The project of an app or a secret. isUnknown: no record says what comes from a file. */
function useProjectOf(id: string): { project?: ProjectPage; isUnknown: boolean } {
  const group = groupOf(id);
  const { data, error } = useAnswer<ProjectPage>(group === "/" ? null : projectUrl(group));
  return { project: data, isUnknown: group === "/" || (data === undefined && error !== undefined) };
}

/* For each dialog that changes an app. `removes` names a setting as the app's `manual` list does. */
export function ApplyNote({ id, removes, isEditor }: { id: string; removes?: string; isEditor?: boolean }) {
  const { project, isUnknown } = useProjectOf(id);
  if (isUnknown) return <p className="hint">{term("If this app comes from a file, the next deploy of that file overwrites this change.")}</p>;
  const app = project?.apps.find((one) => one.id === id);
  if (!app?.applied || (removes !== undefined && app.manual?.some((name) => name.toLowerCase() === removes))) return null;
  return (
    <div className="undone" role="note">
      <b>The next deploy overwrites this change,</b> because {nameOf(id)} comes from a file. To keep it, change the file too.
      {isEditor && project?.compose && " Backup settings and domains are kept, unless the file sets them."}
    </div>
  );
}

/* For a dialog that adds a backup or a domain. `yaml` is the same setting for the file. */
export function AdditionNote({ id, yaml }: { id: string; yaml: string }) {
  const { project, isUnknown } = useProjectOf(id);
  if (isUnknown) return <p className="hint">Deploys of a Compose file keep this setting. Applying any other file removes it.</p>;
  if (!project?.apps.some((app) => app.id === id && app.applied)) return null;
  return project.compose ? (
    <div role="note">
      <p><b>Deploys keep this setting,</b> unless the Compose file sets it. To manage it there instead, add:</p>
      <Copyable text={`x-muster:\n${yaml.replace(/^/gm, "  ")}`} />
    </div>
  ) : (
    <div className="undone" role="note">
      <b>The next deploy overwrites this change,</b> because {nameOf(id)} comes from a file. To keep it, add this to {nameOf(id)} there:
      <Copyable text={yaml} />
    </div>
  );
}

/* For the deletion of an app. An apply brings back the app, but not its data. */
export function ReturnNote({ id }: { id: string }) {
  const isApplied = useProjectOf(id).project?.apps.some((app) => app.id === id && app.applied);
  return isApplied ? <div className="undone" role="note"><b>The next deploy recreates {nameOf(id)},</b> unless you remove it from its file.</div> : null;
}

/* `deed` is what that apply does. */
export function GroupApplyNote({ group, deed = "overwrites this change" }: { group: string; deed?: string }) {
  const isApplied = useAnswer<ProjectPage>(projectUrl(group)).data?.apps.some((app) => app.applied);
  return isApplied ? <div className="undone" role="note"><b>The next deploy {deed},</b> because {nameOf(group)} comes from a file.</div> : null;
}

export function SecretApplyNote({ name }: { name: string }) {
  const isApplied = useProjectOf(`/${name}`).project?.secrets?.some((secret) => secret.name === name && secret.applied);
  return isApplied ? <div className="undone" role="note"><b>The next deploy overwrites this change,</b> because it takes this secret from the project&apos;s files.</div> : null;
}

export function Edits({ apps }: { apps: ProjectApp[] }) {
  const edited = apps.filter((app) => app.applied && app.edited?.length);
  return edited.length === 0 ? null : (
    <Notice title="The next deploy overwrites these changes, unless you add them to the file.">
      {edited.map((app) => <p key={app.id}>{nameOf(app.id)}: <code>{app.editedSummary || shortMembers(app.edited ?? []).join(", ")}</code></p>)}
    </Notice>
  );
}

export function EditsOfApp({ id }: { id: string }) {
  return <Edits apps={useProjectOf(id).project?.apps.filter((app) => app.id === id) ?? []} />;
}
