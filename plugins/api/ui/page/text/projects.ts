/* The words about projects and their releases. */
import type { MarkedApp } from "../data/apps";
import type { Change, ProjectList, ProjectPage, ProjectRelease, ProjectRow, Step } from "../data/types";
import { outsideCommands } from "./commands";
import { type Difference, differences, differencesAt } from "./differences";
import { secretTitle } from "./secrets";
import { withVariableNames } from "./variables";

/* "db" for "/shop/db" in "/shop". */
export const nameIn = (project: string, id: string): string => (id.startsWith(`${project}/`) ? id.slice(project.length + 1) : id);
/* The job "shop.migrate" counts as "/shop/migrate". */
export const pathOfJob = (id: string): string => `/${id.replace(/\./g, "/")}`;

type Members = Pick<ProjectPage, "id"> & Record<"apps" | "jobs", { id: string; service?: string }[]>;

/* The name that the Compose file has for an app or a job. It may differ from the id, which cannot have an underscore. */
export function serviceName({ id, apps, jobs }: Members, path: string): string {
  const member = apps.find((app) => app.id === path) ?? jobs.find((job) => pathOfJob(job.id) === path);
  return member?.service ?? nameIn(id, path);
}

/* Replace the ids of the project's apps and jobs with their names. A command needs the ids, so it stays as it is. */
export function withServiceNames(project: Members, text: string): string {
  const { id, apps, jobs } = project;
  const named = (word: string) => {
    if (apps.some((app) => app.id === word)) return serviceName(project, word);
    return jobs.some((job) => job.id === word) ? serviceName(project, pathOfJob(word)) : word;
  };
  /* sentence() cannot know that the first word of "web: it waits" is a name. */
  const spelt = text.replace(/^[A-Z][a-z]*(?=: )/, (word) => (apps.some((app) => app.id === `${id}/${word.toLowerCase()}`) ? word.toLowerCase() : word));
  return outsideCommands(spelt, (part) => part.replace(/[\w./:@-]+/g, (token) => token.replace(/^.*\w/, named)));
}

export const listedProjects = ({ projects }: ProjectList): ProjectRow[] => projects.filter((project) => !project.previewParent);

/* Muster creates the other apps of a project to own its volumes. */
export const isService = (app: Pick<MarkedApp, "holdsOnly" | "retired">): boolean => !app.holdsOnly && !app.retired;

/* A project is as well as its worst app. */
export function conditionOf(state: ProjectRow["state"] | undefined, apps: MarkedApp[]): ["good" | "busy" | "bad" | "off", string] {
  const services = apps.filter(isService);
  const has = (...statuses: string[]) => services.some((app) => statuses.includes(app.status));
  if (state === "removing") return ["busy", "Deleting"];
  if (state === "stopped" || state === "down") return has("deploying") || services.some((app) => app.running > 0) ? ["busy", "Stopping"] : ["off", state === "down" ? "Taken down" : "Stopped"];
  if (has("failing", "unhealthy") || services.some((app) => app.outage === "down")) return ["bad", "Failing"];
  if (has("waiting")) return ["busy", "Waiting"];
  if (has("deploying")) return ["busy", "Deploying"];
  if (services.some((app) => app.failingCertificate !== undefined)) return ["bad", "Certificate error"];
  if (!has("running")) return ["off", has("suspended") ? "Stopped" : "Idle"];
  return ["good", has("suspended") ? "Partly running" : "Running"];
}

/* Both sides are "" if the leader names only the key. */
function differencesOfKey({ member, before, after, lines }: Change): Difference[] {
  const side = (sign: string) => lines?.filter((line) => line.startsWith(sign)).map((line) => line.slice(1)).join("\n") ?? "";
  const named = (value: unknown): unknown => (value === undefined ? value : JSON.parse(withVariableNames(JSON.stringify(value))));
  const found = differencesAt(member, named(before), named(after));
  return found.length > 0 ? found : [{ member, before: side("-"), after: side("+") }];
}

export const differencesOf = ({ keys, service, changes = [] }: Step): Difference[] =>
  service !== undefined ? keys?.flatMap(differencesOfKey) ?? [] : changes.flatMap(({ member, before, after }) => {
    const found = differences({ [member]: before }, { [member]: after });
    /* The leader leaves out long texts, and values that the user may not read. */
    return found.length > 0 ? found : [{ member, before: "old", after: "new" }];
  });

const VERBS: Record<string, string> = { create: "Adds", update: "Changes", restart: "Restarts", delete: "Deletes", remove: "Removes", stop: "Stops", start: "Starts", pause: "Pauses", resume: "Resumes" };

function thingOf(project: string, { kind, id, name, bindMount }: Step): string {
  if (bindMount !== undefined) return `the volume of ${bindMount}`;
  if (name !== undefined) return `the volume ${name}`;
  if (kind === "secret") return secretTitle(id) === `secret ${id}` ? `the secret ${id}` : `the deployed value of the ${secretTitle(id)}`;
  return kind === "app" ? nameIn(project, id) : `the ${kind} ${kind === "job" ? nameIn(project, pathOfJob(id)) : id}`;
}
/* The leader describes the steps of Compose services. */
export const stepLine = (project: string, step: Step): string =>
  step.service && step.summary ? `${step.service}: ${step.summary}` : `${VERBS[step.action] ?? step.action} ${thingOf(project, step)}`;
/* False if the step changes only fields or apps that Muster generates. */
export const isVisible = ({ service, summary, holder }: Step): boolean => !holder && (service === undefined || summary !== undefined);

const NAMED = 4;
const someOf = (names: string[]) => names.slice(0, NAMED).join(", ") + (names.length > NAMED ? ` and ${names.length - NAMED} more` : "");

function shortMember(member: string): string {
  if (member.startsWith("secretVersions.")) return secretTitle(member.slice("secretVersions.".length));
  return /^(env|labels)\./.test(member) ? member : member.replace(/^container\.(docker\.)?/, "").split(/[.[]/)[0];
}

/* "env.A, image, backup", without the many members of `backup`. */
export const shortMembers = (members: string[]): string[] => [...new Set(members.map(shortMember))];

/* The changes of a release, as they concern the user's services and jobs. */
export const shownSteps = ({ changes = [] }: ProjectRelease): Step[] =>
  changes.filter(isVisible).map((step) => (step.retired && !step.summary ? { kind: step.kind, id: step.id, action: "remove" } : step));

/* The leader's summary. Apps that are not from Compose have none, and get "Adds db, web. Changes api (image)." */
export function releaseText(project: string, release: ProjectRelease): string {
  if (release.restores !== undefined) return `Rollback to release ${release.restores}.`;
  if (release.summary) return release.summary;
  const changes = shownSteps(release);
  if (changes.length === 0 && release.changes?.length) return "Changes shared volumes.";
  return [...new Set(changes.map((step) => step.action))].map((action) => {
    const things = changes.filter((step) => step.action === action).map((step) => {
      const members = action === "update" ? shortMembers(step.changes?.map(({ member }) => member) ?? []) : [];
      return thingOf(project, step) + (members.length > 0 ? ` (${someOf(members)})` : "");
    });
    return `${VERBS[action] ?? action} ${someOf(things)}.`;
  }).join(" ");
}

export const shortCommit = (commit: string): string => commit.replace(/^([0-9a-f]{7})[0-9a-f]*/, "$1");

const versionIn = ({ changes = [] }: ProjectRelease, app: string) => changes.find((step) => step.id === app)?.version;

/* The release that created this version of an app. `releases` has the newest first. */
export const releaseCreating = (releases: ProjectRelease[], app: string, version?: string): ProjectRelease | undefined =>
  releases.find((release) => version !== undefined && versionIn(release, app) === version);

/* The release whose definition a version has. An automatic rollback creates a version, but no release. */
export function releaseOf(releases: ProjectRelease[], app: string, version = ""): ProjectRelease | undefined {
  const isEarlier = (release: ProjectRelease) => Date.parse(versionIn(release, app) ?? "") < Date.parse(version);
  return releaseCreating(releases, app, version) ?? releases.find((release) => isEarlier(release) && (!release.rolledBack || release.ahead?.includes(app)));
}
