/* Users, tokens, and the role of the person who is signed in. The master judges every request.
 * The page knows the role only so that it offers nothing that would be refused. */
import { readAgain } from "./feed";
import { send } from "./http";
import { isUser, ME, person } from "./session";
import { APPROVALS, useAnswer, useShared } from "./store";
import type { Approval, Me, NewToken, UserChange, UserRole } from "./types";

export const USERS = "/muster/users";
export const TOKENS = "/muster/tokens";
/* Each role includes those before it. */
export const ROLES: UserRole[] = ["viewer", "deployer", "operator", "admin"];
export type Role = UserRole;
/* What the page shows of a new user or token. */
export type Made = Partial<UserChange & NewToken>;

export function useMe(): Me | undefined {
  return useAnswer<Me>(useShared(person) === null ? null : ME).data;
}

/* Whether the person has at least this role, and has it for all of `group`. */
export function useRole(least: Role, group?: string): boolean {
  const [name, me] = [useShared(person), useMe()];
  if (me?.role === undefined) return !isUser(name);
  const isInside = group === undefined || (me.apps || "/").split(",").some((own) => own === "/" || `${group}/`.startsWith(`${own}/`));
  return isInside && ROLES.indexOf(me.role) >= ROLES.indexOf(least);
}

export async function changePeople(method: string, path: string, body?: unknown): Promise<Made> {
  const made = await send<Made>(method, path, body);
  readAgain();
  return made;
}

export const tryApproval = (app: string, setting: string) => send<Approval>("POST", APPROVALS, { app, setting, dryRun: true });
export const approve = ({ app, setting }: Approval) => changePeople("POST", APPROVALS, { app, setting });
export const withdrawApproval = ({ app, setting }: Approval) => changePeople("POST", `${APPROVALS}/withdraw`, { app, setting });
