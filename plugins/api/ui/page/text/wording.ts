/* The one file that reads the server's English. These words have no field, and decide only how a text looks. */

/* Marathon has no codes for these two mistakes, and scripts match its words. */
export const isPatternFault = (text: string): boolean => text.startsWith("must fully match regular expression");
export const isCommandFault = (text: string): boolean => text.startsWith("AppDefinition must either contain one of 'cmd' or 'args'");

/* As in Marathon, a fault is often the end of a sentence that begins with the member: "must be a number". */
export const lacksSubject = (text: string): boolean => /^(must|is|has|may|should|cannot|needs) /.test(text);

/* As in "web of the project shop". */
export const beginsWithService = (text: string): boolean => /^[a-z]+ of the project /.test(text);

export const withAutomaticRetry = (message: string): string => message.replace(/Try again\.$/, "The web UI retries automatically.");

export interface Piece {
  text: string;
  job?: string;
  run?: string;
}

const JOB = "([a-z0-9-]+(?:\\.[a-z0-9-]+)*)";
const RUN = "(\\d{14}[A-Za-z0-9]{5})";
/* The sentences of plugins/framework/apps/machine/releases/runs.c. */
const NAMED = new RegExp(`run ${RUN} of the job ${JOB}|job ${JOB}, whose run ${RUN}|run of ${JOB}: run ${RUN}|job ${JOB}(?=, which | cannot start|\\.?$|;)`, "g");

/* Cut a reason of a deployment where it names a job or a run. */
export function splitAtRuns(text: string): Piece[] {
  const pieces: Piece[] = [];
  let at = 0;
  for (const m of text.matchAll(NAMED)) {
    pieces.push({ text: text.slice(at, m.index) }, { text: m[0], job: m[2] ?? m[3] ?? m[5] ?? m[7], run: m[1] ?? m[4] ?? m[6] });
    at = (m.index ?? 0) + m[0].length;
  }
  return [...pieces, { text: text.slice(at) }];
}
