/* The words about releases. */
import type { Deployment, ReleaseFailure } from "../data/types";

/* A release without canaries is watched too, but has nothing to promote. */
const hasCanaries = ({ why }: Deployment): boolean => / of \d+ canaries /.test(why ?? "");

export const canPromote = (d: Deployment): boolean => d.phase === "paused" || d.phase === "awaiting_promotion" || (d.phase === "watching" && hasCanaries(d));

/* What is special about the deployment at this moment, or undefined if nothing is. `failure` is
 * that of the release which `d` may be rolling back. */
export function phaseText(d: Deployment, failure?: ReleaseFailure): string | undefined {
  if (d.undoes !== undefined) return failure?.automatic && failure.rollback === d.id ? "An automatic rollback is running." : "A rollback is running.";
  switch (d.phase) {
    case "canaries":
      return "The canaries are starting.";
    case "watching":
      return hasCanaries(d) ? "The canaries are being watched." : "The new instances are being watched.";
    case "awaiting_promotion":
      return "The canaries wait for their promotion.";
    case "paused":
      return "The release has failed and is paused.";
    default:
      return undefined;
  }
}

export function failureText({ number, rolled_back: isRolledBack, rollback, automatic }: ReleaseFailure, running?: Deployment | null): string {
  const end = isRolledBack ? `, and ${running?.id === rollback ? "is being" : "was"} rolled back${automatic ? " automatically" : ""}` : "";
  return `The release of version ${number} has failed${end}.`;
}

/* The server's reasons name commands, where the page has buttons. They name an awaited job without a verb. */
export const withoutCommands = (why: string): string =>
  why.replace(/(^|: )(?=the job [a-z0-9.-]+(, wh|;|$))/g, "$1waits for ").replace(/(is paused)?, until somebody runs 'muster deployment promote \S+'( or 'muster deployment cancel \S+')?/, (_, paused?: string) => paused ?? ", until somebody promotes them");
