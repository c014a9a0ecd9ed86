/* Users, tokens, and the role of the person who is signed in. The master judges every request.
 * The page knows the role only so that it offers nothing that would be refused. */
import { readAgain } from "./feed";
import { send } from "./http";
import { isUser, ME, person } from "./session";
import { APPROVALS, useAnswer, useShared } from "./store";

export const USERS = "/muster/users";
export const TOKENS = "/muster/tokens";
/* Each role includes those before it. */
export const ROLES = ["viewer", "deployer", "operator", "admin"] as const;
export type Role = (typeof ROLES)[number];

/* The lists have commas between their items. */
export interface Rights {
  role: Role;
  apps?: string;
  hosts?: string;
  ports?: string;
}

/* A name of --credentials has no role. */
export interface Me extends Partial<Rights> {
  may_manage_users: boolean;
  may_make_tokens: boolean;
}

export interface Account extends Rights {
  name: string;
  state: "invited" | "active" | "expiring" | "expired" | "revoked" | "suspended";
  id?: string;
  /* Only tokens have these. */
  maker?: string;
  expires?: string;
  used?: string;
}

export interface Made {
  link?: string;
  secret?: string;
  notes?: string[];
}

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

export interface Approval {
  app: string;
  setting: string;
  /* What the deployers of the app gain. */
  gives: string;
  by?: string;
  time?: string;
}

export const tryApproval = (app: string, setting: string) => send<Approval>("POST", APPROVALS, { app, setting, dryRun: true });
export const approve = ({ app, setting }: Approval) => changePeople("POST", APPROVALS, { app, setting });
export const withdrawApproval = ({ app, setting }: Approval) => changePeople("POST", `${APPROVALS}/withdraw`, { app, setting });
