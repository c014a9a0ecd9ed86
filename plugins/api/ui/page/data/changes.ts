/* Everything that the user can change. Apps are changed through Marathon's API, and hosts through
 * Mesos' operator API, so that the page can do no more than a script. */
import type { AppPage, AppRow, Definition, SecretChange, Volume } from "./types";
import { readAgain } from "./feed";
import { ask, Failed, send } from "./http";
import { jobUrl, runUrl } from "./jobs";

export interface Started {
  deploymentId?: string;
  version?: string;
  /* Members of the change that do not take effect. */
  warnings: string[];
}

/* "/shop/cart" as a part of a URL. */
export function inUrl(id: string): string {
  return id.split("/").map(encodeURIComponent).join("/");
}

/* An app or a pod. Marathon's API has separate addresses for pods. */
export type Target = Pick<AppRow, "id" | "containers">;

export const isPod = (definition: Definition): boolean => Array.isArray(definition.containers);
const versionsUrl = ({ id, containers }: Target): string => (containers === undefined ? `/v2/apps${inUrl(id)}/versions` : `/v2/pods${inUrl(id)}::versions`);
export const versionUrl = (app: Target, version: string): string => `${versionsUrl(app)}/${encodeURIComponent(version)}?embed=app.muster`;

export async function change(method: string, path: string, body?: unknown, force = false): Promise<Started> {
  // Below /v2, `force` alone would also skip the guards of data.
  const query = path.startsWith("/v2/") ? "force=true&keepGuards=true" : "force=true";
  const url = force ? path + (path.includes("?") ? "&" : "?") + query : path;
  let warnings: string[] = [];
  const answer = await send<Started>(method, url, body, (texts) => (warnings = texts));
  readAgain();
  return { ...answer, warnings };
}

export const createApp = (app: Definition) => change("POST", isPod(app) ? "/v2/pods" : "/v2/apps", app);

/* The page knows Muster's own members, so a definition without them removes them. A definition
 * does not say which values of stored secrets it had, so `secretsOf` can name a version for that. */
export function replaceApp(id: string, definition: Definition, force: boolean, secretsOf?: string): Promise<Started> {
  const query = `keepMusterMembers=false${secretsOf === undefined ? "" : `&secretsOf=${encodeURIComponent(secretsOf)}`}`;
  return change("PUT", isPod(definition) ? `/v2/pods${inUrl(id)}?${query}` : `/v2/apps${inUrl(id)}?partialUpdate=false&${query}`, definition, force);
}

/* Send only the members that have changed. The server keeps all other members. Such a
 * partial update cannot remove a top-level member. So if a member was removed, send the
 * whole definition to replace the old definition. A pod is always replaced as a whole. */
export function saveApp(id: string, before: Definition, after: Definition, force: boolean): Promise<Started> {
  if (isPod(before) || Object.keys(before).some((key) => !(key in after))) return replaceApp(id, after, force);
  const differs = (key: string) => JSON.stringify(before[key]) !== JSON.stringify(after[key]);
  const changed = Object.fromEntries(Object.entries(after).filter(([key]) => key !== "id" && differs(key)));
  return change("PUT", `/v2/apps${inUrl(id)}`, changed, force);
}

/* Change some top-level members of an app. membersOf() gets the definition of this moment, so a
 * dialog that was open for long undoes nobody else's change. */
export async function changeMembers(id: string, membersOf: (now: Definition) => Definition, force: boolean): Promise<Started> {
  const { definition } = (await (await ask(`/muster/apps${inUrl(id)}`)).json()) as AppPage;
  if (isPod(definition)) throw new Error(`${id} is a pod. This dialog changes only apps.`);
  return change("PUT", `/v2/apps${inUrl(id)}`, membersOf(definition), force);
}

export const scaleApp = ({ id, containers }: Target, instances: number, force = false) =>
  containers === undefined ? change("PUT", `/v2/apps${inUrl(id)}`, { instances }, force) : change("PATCH", `/v2/pods${inUrl(id)}`, { scaling: { instances } }, force);
export const restartApp = ({ id, containers }: Target, force = false) =>
  change("POST", containers === undefined ? `/v2/apps${inUrl(id)}/restart?keepImages=true` : `/v2/pods${inUrl(id)}::restart?keepImages=true`, undefined, force);
export const deleteApp = ({ id, containers }: Target, force = false) =>
  change("DELETE", `/v2/${containers === undefined ? "apps" : "pods"}${inUrl(id)}`, undefined, force);

export const resetDelay = (id: string) => change("DELETE", `/v2/queue${inUrl(id)}/delay`);

/* Stop a task. Its app starts a new task, unless isScaled is true. With isScaled, the app
 * is scaled down by one instance. */
export const stopTask = (id: string, isScaled: boolean, force = false) =>
  change("POST", `/v2/tasks/delete${isScaled ? "?scale=true" : ""}`, { ids: [id] }, force);

/* Roll back a deployment. With isForced, only stop it and leave everything as it is at
 * this moment. */
export const stopDeployment = (id: string, isForced: boolean) =>
  change("DELETE", `/v2/deployments/${encodeURIComponent(id)}?keepProtection=true`, undefined, isForced);

export const promoteDeployment = (id: string) => change("POST", `/muster/deployments/${encodeURIComponent(id)}/promote`);

export const deleteGroup = (id: string, force = false) => change("DELETE", `/v2/groups${inUrl(id)}`, undefined, force);
export const scaleGroup = (id: string, scaleBy: number, force = false) =>
  change("PUT", `/v2/groups${inUrl(id)}`, { scaleBy }, force);

/* ---- jobs ---- */

export const startJob = (job: string, run: string) => change("POST", `${jobUrl(job)}/runs`, { id: run });
export const stopRun = (job: string, run: string, force: boolean) => change("POST", `${runUrl(job, run)}/stop`, undefined, force);
export const deleteJob = (job: string, stopsRuns: boolean) => change("DELETE", jobUrl(job), undefined, stopsRuns);

/* ---- secrets ---- */

export const SECRETS = "/muster/secrets";

export async function putSecret(name: string, value: Uint8Array, query: string): Promise<SecretChange> {
  const answer = await ask(`${SECRETS}/${inUrl(name)}?${query}`, { method: "PUT", headers: { "Content-Type": "application/octet-stream" }, body: value as BodyInit });
  return (await answer.json()) as SecretChange;
}

/* What setSecret() would do. If a deployment is in the way, only a forced dry run names the apps. */
export const trySecret = (name: string, value: Uint8Array) =>
  putSecret(name, value, "dryRun=true").catch((error: Error) =>
    error instanceof Failed && error.deployments.length > 0 ? putSecret(name, value, "dryRun=true&force=true").catch(() => Promise.reject(error)) : Promise.reject(error));
export const setSecret = (name: string, value: Uint8Array, force: boolean) => putSecret(name, value, `force=${force}`).finally(readAgain);
export const deleteSecret = (name: string) => change("DELETE", `${SECRETS}/${inUrl(name)}`);

/* ---- volumes ---- */

const volumeUrl = ({ id }: Volume) => `/muster/volumes/${encodeURIComponent(id)}`;

export const restoreVolume = (volume: Volume) => change("POST", `${volumeUrl(volume)}/restore`);
export const destroyVolume = (volume: Volume) => change("DELETE", `${volumeUrl(volume)}?node=${encodeURIComponent(volume.node)}`);

/* ---- hosts ---- */

const operate = (type: string, call: object) => change("POST", "/muster/operator", { type, [type.toLowerCase()]: call });

export const drainNode = (id: string) => operate("DRAIN_AGENT", { agent_id: { value: id } });
export const removeNode = (id: string) => operate("MARK_AGENT_GONE", { agent_id: { value: id } });
/* The call always sets `force`, so it also stops a drain that is still under way. */
export const reactivateNode = (id: string) => operate("REACTIVATE_AGENT", { agent_id: { value: id }, force: true });
