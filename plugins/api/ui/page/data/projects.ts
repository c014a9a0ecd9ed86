/* Projects: groups with their jobs, secrets and releases. A leader without the extension
 * `projects` answers 404. */
import { groupOf } from "../text/format";
import { inUrl } from "./changes";
import { readAgain } from "./feed";
import { Failed, send } from "./http";
import { PROJECTS, useAnswer } from "./store";
import type { AppPage, ProjectOrder, ProjectPage, ProjectPlan } from "./types";

/* The page has no button for `down`. */
export type Order = ProjectOrder & { action: Exclude<ProjectOrder["action"], "down" | "remove"> };

export const projectUrl = (id: string): string => `${PROJECTS}${inUrl(id)}`;

/* The project of a Compose service, with its releases. isAwaited: it is not known yet whether there is one. */
export function useProjectOfService(app?: AppPage): { project?: ProjectPage; isAwaited: boolean } {
  const path = app?.compose_summary === undefined ? null : `${projectUrl(groupOf(app.id))}?releases=true`;
  const { data, error } = useAnswer<ProjectPage>(path);
  return { project: data, isAwaited: path !== null && (data ?? error) === undefined };
}

/* `force` also skips the guards of data, so only the user's own choice sets it. */
const guardsOf = (isForced: boolean, cancels: boolean) => ({ force: isForced, allow: cancels ? ["cancel-deployments"] : undefined });

/* The plan is shown although a deployment is in the way. */
export function planOrder(id: string, order: ProjectOrder, isForced: boolean): Promise<ProjectPlan> {
  const plan = (cancels: boolean) => send<ProjectPlan>("POST", projectUrl(id), { ...order, dryRun: true, ...guardsOf(isForced, cancels) });
  return plan(false).catch((error: Error) => (error instanceof Failed && error.deployments.length > 0 ? plan(true) : Promise.reject(error)));
}

/* The leader refuses if the project has got another release since the plan. A restart must not deploy a moved tag. */
export const giveOrder = (id: string, order: ProjectOrder, plan: ProjectPlan, isForced: boolean, cancels: boolean) => send<ProjectPlan>("POST", projectUrl(id), { ...order, keepImages: order.action === "restart" || undefined, ...guardsOf(isForced, cancels), expect: plan.newest || undefined }).finally(readAgain);
