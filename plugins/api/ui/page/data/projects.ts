/* Projects: groups with their jobs, secrets and releases. A leader without the extension
 * `projects` answers 404. */
import { inUrl } from "./changes";
import { readAgain } from "./feed";
import { Failed, send } from "./http";
import { PROJECTS } from "./store";
import type { ProjectRelease, ProjectRow, Step } from "./types";

export const projectUrl = (id: string): string => `${PROJECTS}${inUrl(id)}`;

export interface ProjectApp {
  id: string;
  stopped?: boolean;
  /* It comes from a file. */
  applied?: boolean;
  /* The members that differ from that file. */
  edited?: string[];
}

export interface ProjectPage extends ProjectRow {
  /* What it waits for, and why its last order is incomplete. */
  why?: string;
  problem?: string;
  mayChange?: boolean;
  apps: ProjectApp[];
  jobs?: { id: string; paused?: boolean }[];
  secrets?: { name: string; applied?: boolean }[];
  /* The newest comes first. */
  releases?: ProjectRelease[];
  /* The number of the last release before the present one that ran well. */
  rollback?: number;
}

export interface Order {
  action: "stop" | "start" | "restart" | "delete" | "rollback";
  services?: string[];
  release?: number;
}

export interface Plan {
  changed: boolean;
  /* The number of the newest release. */
  newest?: number;
  steps?: Step[];
  kept?: { text: string }[];
  warnings?: string[];
}

/* `force` also lifts the guards of data. So unless the user has chosen it, it is used only after
 * these have passed, to see the plan although a deployment is in the way. */
export function planOrder(id: string, order: Order, isForced: boolean): Promise<Plan> {
  const plan = (force: boolean) => send<Plan>("POST", projectUrl(id), { ...order, dryRun: true, force });
  return plan(isForced).catch((error: Error) => (error instanceof Failed && error.deployments.length > 0 ? plan(true) : Promise.reject(error)));
}

/* The leader refuses if the project has got another release since the plan. */
export const giveOrder = (id: string, order: Order, plan: Plan, force: boolean) => send<Plan>("POST", projectUrl(id), { ...order, force, expect: plan.newest || undefined }).finally(readAgain);
