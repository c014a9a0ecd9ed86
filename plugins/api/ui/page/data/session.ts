/* The user who is signed in, and the requests that wait for a sign-in.
 *
 * The master gives the browser a cookie that scripts cannot read. So the page stores neither the
 * password nor the session. */
import { Shared } from "./shared";

export const SESSION = "/muster/session";
export const ME = "/muster/people/me";

/* The principal of an invited user is "user:NAME". A name of --credentials has no prefix. */
export const typedName = (principal: string): string => principal.replace(/^user:/, "");
export const isUser = (principal: string | null): boolean => principal !== null && principal !== typedName(principal);

interface Waiting {
  isChange: boolean;
  goOn: (isSignedIn: boolean) => void;
}

/* The name of the user. null if the user has not signed in, or if the cluster needs no
 * sign-in. */
export const person = new Shared<string | null>(null);
/* The page shows the form while requests wait for a new session. */
export const waiting = new Shared<readonly Waiting[]>([]);

/* Wait until the user has signed in. Returns false if the user cancels the form. */
export function signedIn(isChange: boolean): Promise<boolean> {
  return new Promise((goOn) => waiting.set([...waiting.get(), { isChange, goOn }]));
}

/* Let all waiting requests continue. */
export function endWaiting(isSignedIn: boolean): void {
  const all = waiting.get();
  waiting.set([]);
  all.forEach((one) => one.goOn(isSignedIn));
}
