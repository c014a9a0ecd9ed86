/* The words about projects and their releases. */
import type { MarkedApp } from "../data/apps";
import type { Change, ProjectList, ProjectPage, ProjectRelease, ProjectRow, Step } from "../data/types";
import { outsideCommands } from "./commands";
import { composeName, instanceTitle, pathOfJob, titleOf } from "./compose";
import { type Difference, differences, differencesAt, isObject } from "./differences";
import { secretTitle } from "./secrets";
import { withVariableNames } from "./variables";

/* "db" for "/shop/db" in "/shop". */
export const nameIn = (project: string, id: string): string =>
  composeName(id) !== undefined ? titleOf(id, project) : id.startsWith(`${project}/`) ? id.slice(project.length + 1) : id;

type Members = Pick<ProjectPage, "id"> & Record<"apps" | "jobs", { id: string }[]>;

/* Replace ids with the names from Compose files, and shorten those of the shown project. A command needs the ids, so it stays as it is. */
export function withServiceNames(project: Members | undefined, text: string): string {
  const { id = "", apps = [], jobs = [] } = project ?? {};
  const named = (word: string) => {
    if (apps.some((app) => app.id === word)) return nameIn(id, word);
    return jobs.some((job) => job.id === word) ? nameIn(id, pathOfJob(word)) : instanceTitle(titleOf(word), project?.id);
  };
  /* sentence() cannot know that the first word of "web: it waits" is a name. */
  const spelt = text.replace(/^[A-Z][a-z]*(?=: )/, (word) => (apps.some((app) => app.id === `${id}/${word.toLowerCase()}`) ? word.toLowerCase() : word));
  return outsideCommands(spelt, (part) => part.replace(/[\w./:@-]+/g, (token) => token.replace(/^.*\w/, named)));
}

export const listedProjects = ({ projects }: ProjectList): ProjectRow[] => projects.filter((project) => !project.previewParent);

/* Muster creates the other apps of a project to own its volumes. */
export const isService = (app: Pick<MarkedApp, "holdsOnly" | "retired">): boolean => !app.holdsOnly && !app.retired;
/* Lists leave them out, unless a user has defined them. */
export const isListed = (app: MarkedApp): boolean => app.compose_name === undefined || isService(app);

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

/* An entry of `x-muster.expose` as visitors know it: "shop.example.org/api (port 80)". */
function siteText(entry: unknown): unknown {
  if (!isObject(entry) || typeof entry.host !== "string") return entry;
  const { host, path = "", port, protocol, ...rest } = entry as Record<string, string>;
  const options = Object.entries({ port: port && String(port).replace(/^(tcp|domain)-/, ""), protocol: protocol === "http" ? undefined : protocol, ...rest }).filter(([, value]) => value !== undefined);
  return host + path + (options.length === 0 ? "" : ` (${options.map(([key, value]) => `${key} ${inWords(value)}`).join(", ")})`);
}

function inWords(value: unknown): string {
  if (Array.isArray(value)) return value.map((one) => inWords(siteText(one))).join(", ");
  return isObject(value) ? Object.entries(value).map(([key, one]) => `${key} ${inWords(one)}`).join(", ") : String(value);
}

const hasSites = (value: unknown) => [value].flat().some((entry) => siteText(entry) !== entry);

/* Both sides are "" if the leader names only the key. */
function differencesOfKey({ member, before, after, lines }: Change): Difference[] {
  const side = (sign: string) => lines?.filter((line) => line.startsWith(sign)).map((line) => line.slice(1)).join("\n") ?? "";
  const named = (value: unknown): unknown => (value === undefined ? value : JSON.parse(withVariableNames(JSON.stringify(value))));
  const sides = [named(before), named(after)];
  const [old, now] = sides.some(hasSites) ? sides.map((value) => inWords([value ?? []].flat())) : sides;
  const found = differencesAt(member, old, now);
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
