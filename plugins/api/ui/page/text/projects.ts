/* The words about projects and their releases. */
import type { MarkedApp } from "../data/apps";
import type { ProjectRelease, ProjectRow, Step } from "../data/types";
import { type Difference, differences } from "./differences";
import { secretTitle } from "./secrets";

/* "db" for "/shop/db" in "/shop". */
export const nameIn = (project: string, id: string): string => (id.startsWith(`${project}/`) ? id.slice(project.length + 1) : id);
/* The job "shop.migrate" counts as "/shop/migrate". */
export const pathOfJob = (id: string): string => `/${id.replace(/\./g, "/")}`;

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

export const differencesOf = ({ changes = [] }: Step): Difference[] =>
  changes.flatMap(({ member, before, after }) => {
    const found = differences({ [member]: before }, { [member]: after });
    /* The leader leaves out long texts, and values that the user may not read. */
    return found.length > 0 ? found : [{ member, before: "old", after: "new" }];
  });

const VERBS: Record<string, string> = { create: "Adds", update: "Changes", restart: "Restarts", delete: "Deletes", remove: "Removes", stop: "Stops", start: "Starts", pause: "Pauses", resume: "Resumes" };

function thingOf(project: string, { kind, id }: Step): string {
  if (kind === "secret") return secretTitle(id) === `secret ${id}` ? `the secret ${id}` : `the deployed value of the ${secretTitle(id)}`;
  return kind === "app" ? nameIn(project, id) : `the ${kind} ${kind === "job" ? nameIn(project, pathOfJob(id)) : id}`;
}
export const stepLine = (project: string, step: Step): string => `${VERBS[step.action] ?? step.action} ${thingOf(project, step)}`;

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
  changes.filter((step) => !step.holder).map((step) => (step.retired ? { kind: step.kind, id: step.id, action: "remove" } : step));

/* "Adds db, web. Changes api (image)." */
export function releaseText(project: string, release: ProjectRelease): string {
  if (release.restores !== undefined) return `Rollback to release ${release.restores}.`;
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
