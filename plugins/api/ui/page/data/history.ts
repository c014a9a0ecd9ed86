/* The addresses of the lasting history. */
export const STATS = "/muster/stats";
export const TIMELINE = "/muster/timeline";

/* Without a member: the whole cluster. */
export interface Subject {
  app?: string;
  host?: string;
}

const queryOf = (members: object): string => Object.entries(members).flatMap(([name, value]) => (value ? [`${name}=${encodeURIComponent(String(value))}`] : [])).join("&");

export const timelineUrl = (filter: Subject & { kind: string; user: string; limit: number; before?: string }): string => `${TIMELINE}?${queryOf(filter)}`;

/* The cache needs an address that stays, but the range moves with the clock. So store.ts passes
 * this address through withStart() for each request. */
export const statsUrl = (of: Subject, rangeMs: number): string => `${STATS}?${queryOf(of)}&range_ms=${rangeMs}`;
export const withStart = (path: string): string => path.replace(/range_ms=(\d+)$/, (_, ms) => `since_ms=${Date.now() - Number(ms)}`);
