/* The words about releases. */
import type { Deployment, ReleaseFailure } from "../data/types";

/* A release without canaries is watched too, but has nothing to promote. */
const hasCanaries = ({ why }: Deployment): boolean => / of \d+ canaries /.test(why ?? "");

export const canPromote = (d: Deployment): boolean => d.phase === "paused" || d.phase === "awaiting_promotion" || (d.phase === "watching" && hasCanaries(d));

/* What is special about the deployment at this moment, or undefined if nothing is. */
export function phaseText(d: Deployment): string | undefined {
  if (d.undoes !== undefined) return "A failed release is being rolled back automatically.";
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

export function failureText({ number, rolled_back: isRolledBack, rollback }: ReleaseFailure, running?: Deployment | null): string {
  const end = isRolledBack ? `, and ${running?.id === rollback ? "is being" : "was"} rolled back automatically` : "";
  return `The release of version ${number} has failed${end}.`;
}

/* The server's reasons name commands, where the page has buttons. */
export const withoutCommands = (why: string): string =>
  why.replace(/(is paused)?, until somebody runs 'muster deployment promote \S+'( or 'muster deployment cancel \S+')?/, (_, paused?: string) => paused ?? ", until somebody promotes them");
