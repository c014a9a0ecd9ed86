/* The server's reasons name commands, where the page has buttons. These patterns know only the
 * commands, whose names are fixed, and the punctuation around them. */

export const withoutCommands = (why: string): string =>
  why
    .replace(/,[^,']*'muster deployment promote \S+'([^,.']*'muster deployment cancel \S+')?/, (_, cancel?: string) => (cancel ? "" : ", until somebody promotes them"))
    .replace("'muster job stop --force'", "A force stop")
    .replace(/ \('muster node list'[^)]*\)/, "");
