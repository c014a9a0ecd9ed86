/* The server's reasons name commands, where the page has buttons. These patterns know only the
 * commands, whose names are fixed, and the punctuation around them. */

export const withoutCommands = (why: string): string =>
  why
    .replace(/,[^,']*'muster deployment promote \S+'([^,.']*'muster deployment cancel \S+')?/, (_, cancel?: string) => (cancel ? "" : ", until somebody promotes them"))
    .replace("'muster job stop --force'", "A force stop")
    .replace(/ \('muster node list'[^)]*\)/, "");

export const outsideCommands = (text: string, change: (part: string) => string): string =>
  text.split(/('muster [^']*')/).map((part, n) => (n % 2 === 0 ? change(part) : part)).join("");

const FORCE = /--force\b|force=true/;

/* A refusal without its advice to force the request, which no dialog offers. The first sentence has the cause, so it stays. */
export const withoutForce = (message: string): string =>
  message
    .replace(/ \(--force [^)]*\)|, or add --force(?: --allow-data-loss)?/g, "")
    .replace(/[A-Z][^.]*(--allow-[a-z-]+)\./, "The CLI's option $1 overrides this.")
    .split(/\. /)
    .filter((part, n) => n === 0 || !FORCE.test(part))
    .join(". ");
