/* The names and words for the user of a Compose file. An id cannot have an underscore, and a job's id has dots, so ids are not what the user wrote.
 * data/compose.ts fills this module before each screen is drawn. */

/* By the id of an app or the path of a job. "" is the app that holds a project's shared volumes. */
let names: ReadonlyMap<string, string> = new Map();
let isSpoken = false;

export function learnCompose(known: ReadonlyMap<string, string>, speaks: boolean): void {
  names = known;
  isSpoken = speaks;
}

/* The job "shop.migrate" counts as "/shop/migrate". */
export const pathOfJob = (id: string): string => `/${id.replace(/\./g, "/")}`;
/* The app or the job of a task: "/shop/web" for "shop_web.UUID". */
export const pathOfTask = (id: string): string => `/${id.replace(/\..*/, "").replace(/_/g, "/")}`;

export const isHolder = (id: string): boolean => names.get(id) === "";
/* undefined: the path is not from a Compose file. */
export const composeName = (path: string): string | undefined => (isHolder(path) ? "shared volumes" : names.get(path));
/* Whether the screen is about Compose projects alone. */
export const speaksCompose = (): boolean => isSpoken;

/* "shop/admin_ui" for the id of an app or a job, or only "admin_ui" on a screen of `project`. Other ids stay as they are. */
export function titleOf(id: string, project?: string): string {
  const path = id.startsWith("/") ? id : pathOfJob(id);
  const [name, group] = [names.get(path), path.slice(0, path.lastIndexOf("/"))];
  if (name === undefined || (id.includes("/") && id !== path)) return id;
  if (name === "") return group === project ? "the shared volumes" : `the shared volumes of ${group.slice(1)}`;
  return group === project ? name : `${group.slice(1)}/${name}`;
}

/* "admin_ui.8f2c1a" for the master's short name of an instance, if only one service can be meant. */
export function instanceTitle(word: string, project?: string): string {
  const [, last, digits] = /^([a-z0-9-]*-[a-z0-9-]*)(\.[0-9a-f]{6})$/.exec(word) ?? [];
  if (last === undefined) return word;
  const meant = new Set([...names].filter(([path]) => path.endsWith(`${project ?? ""}/${last}`)).map(([, name]) => name));
  return meant.size === 1 ? [...meant][0] + digits : word;
}

const TERMS: Record<string, string> = { app: "service", task: "container", group: "project", sandbox: "files" };

/* One of the web UI's own texts, written in Marathon's words. A name must not be part of `text`, because many services are called "app". */
export const term = (text: string): string =>
  !isSpoken ? text : text.replace(/\b([Aa])n(?=\sapp\b)/g, "$1").replace(/\b(app|task|group|sandbox)(?=s?\b)/gi, (word) => {
    const own = TERMS[word.toLowerCase()];
    return word === word.toLowerCase() ? own : own.charAt(0).toUpperCase() + own.slice(1);
  });

/* The same as a template tag, which leaves the values as they are. */
export const terms = (parts: TemplateStringsArray, ...values: (string | number)[]): string => parts.map((part, n) => term(part) + String(values[n] ?? "")).join("");
