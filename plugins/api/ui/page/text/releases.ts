/* The words about releases. */
import type { SomeDeployment } from "../data/partial";
import type { ReleaseFailure } from "../data/types";

/* A release without canaries is watched too, but has nothing to promote. */
export const canPromote = (d: SomeDeployment): boolean => d.phase === "paused" || d.phase === "awaiting_promotion" || (d.phase === "watching" && d.canaries === true);

/* What is special about the deployment at this moment, or undefined if nothing is. `failure` is
 * that of the release which `d` may be rolling back. */
export function phaseText(d: SomeDeployment, failure?: ReleaseFailure): string | undefined {
  if (d.undoes !== undefined) return failure?.automatic && failure.rollback === d.id ? "An automatic rollback is running." : "A rollback is running.";
  switch (d.phase) {
    case "canaries":
      return "The canaries are starting.";
    case "watching":
      return d.canaries ? "The canaries are being monitored." : "The new instances are being monitored.";
    case "awaiting_promotion":
      return "The canaries are waiting to be promoted.";
    case "paused":
      return "The release has failed and is paused.";
    default:
      return undefined;
  }
}

/* `release` is the number of the project's release, for a Compose service. */
export function failureText({ number, rolled_back: isRolledBack, rollback, automatic }: ReleaseFailure, running?: SomeDeployment | null, release?: number): string {
  const end = isRolledBack ? `, and ${running?.id === rollback ? "is being" : "was"} rolled back${automatic ? " automatically" : ""}` : "";
  return `${release === undefined ? `The release of version ${number}` : `Release ${release}`} has failed${end}.`;
}
