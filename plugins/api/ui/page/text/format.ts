/* Numbers, sizes and times as people read them. */
import { composeName, pathOfTask } from "./compose";
import { beginsWithService } from "./wording";

const UNITS = ["B", "kB", "MB", "GB", "TB", "PB"];

/* Two decimals below 1, one decimal below 10, otherwise none: 0.95, 1.3, 14, 512. */
export function number(value: number): string {
  const digits = value >= 10 ? 0 : value >= 1 ? 1 : 2;
  return String(Number(value.toFixed(digits)));
}

export const cpusText = (cpus: number): string => `${number(cpus)} ${number(cpus) === "1" ? "CPU" : "CPUs"}`;

function unitOf(bytes: number): number {
  let unit = 0;
  for (let rest = bytes; rest >= 1000 && unit < UNITS.length - 1; rest /= 1024) {
    unit++;
  }
  return unit;
}

export function size(bytes: number): string {
  const unit = unitOf(bytes);
  return `${number(bytes / 1024 ** unit)} ${UNITS[unit]}`;
}

/* Format two sizes in the unit of the larger size, as in "1.3 of 2 GB". If `part` is less
 * than a tenth of that unit, each size gets its own unit. */
export function sizeOf(part: number, whole: number): string {
  const unit = unitOf(Math.max(part, whole));
  return part > 0 && part / 1024 ** unit < 0.1
    ? `${size(part)} of ${size(whole)}`
    : `${number(part / 1024 ** unit)} of ${number(whole / 1024 ** unit)} ${UNITS[unit]}`;
}

/* Format a whole number, such as "10,000". This function avoids Intl, because the first
 * use of Intl makes the browser load its language data, which takes tens of milliseconds.
 * For the same reason, each date format below is created only when a date is first
 * shown. */
export const whole = (n: number): string => String(n).replace(/\B(?=(\d{3})+$)/g, ",");

export function count(n: number, one: string, many = `${one}s`): string {
  return `${whole(n)} ${n === 1 ? one : many}`;
}

/* Format a duration with a single unit, because a second unit would only distract. */
export function duration(ms: number): string {
  const s = Math.max(0, Math.round(ms / 1000));
  if (s < 60) return `${s} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min`;
  if (s < 48 * 3600) return `${Math.floor(s / 3600)} h`;
  if (s < 60 * 86400) return `${Math.floor(s / 86400)} days`;
  return s < 730 * 86400 ? `${Math.floor(s / (30.4 * 86400))} months` : `${Math.floor(s / (365 * 86400))} years`;
}

function format(locale: string | undefined, options: Intl.DateTimeFormatOptions): (at: Date) => string {
  let made: Intl.DateTimeFormat | undefined;
  return (at) => (made ??= new Intl.DateTimeFormat(locale, options)).format(at);
}

const clock = format(undefined, { hour: "2-digit", minute: "2-digit" });
const weekday = format("en-GB", { weekday: "long" });
const day = format("en-GB", { day: "numeric", month: "long" });
const dayOfYear = format("en-GB", { day: "numeric", month: "long", year: "numeric" });
const exact = format(undefined, { dateStyle: "medium", timeStyle: "long" });

/* "today, 14:02", "Monday, 09:40", "12 December", in the time zone of the reader. */
export function moment(iso: string): string {
  const at = new Date(iso);
  const now = new Date();
  const midnight = new Date(now.getFullYear(), now.getMonth(), now.getDate()).getTime();
  if (at.getTime() >= midnight) return `today, ${clock(at)}`;
  if (at.getTime() >= midnight - 86_400_000) return `yesterday, ${clock(at)}`;
  if (at.getTime() >= midnight - 5 * 86_400_000) return `${weekday(at)}, ${clock(at)}`;
  return at.getFullYear() === now.getFullYear() ? day(at) : dayOfYear(at);
}

/* "14:02:09" in the time zone of the reader, and "12-28 14:02:09" on another day. */
export function lineTime(iso: string): string {
  const local = (at: Date) => new Date(at.getTime() - at.getTimezoneOffset() * 60_000).toISOString();
  const text = local(new Date(iso));
  return text.slice(text.startsWith(local(new Date()).slice(0, 10)) ? 11 : 5, 19).replace("T", " ");
}

export const exactMoment = (iso: string): string => exact(new Date(iso));

/* "/shop/eu/cart" is the app "cart" in the group "/shop/eu". A Compose service has the name from its file. */
export const nameOf = (id: string): string => composeName(id) ?? id.slice(id.lastIndexOf("/") + 1);
export const groupOf = (id: string): string => id.slice(0, id.lastIndexOf("/")) || "/";

/* The task of a job may have its run's id before the UUID (lib/apps/app_of_task.h). */
const RUN_IN_TASK_ID = /\.\w{19}(?=\.[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-c[0-9a-f]{3}-[0-9a-f]{12}$)/;

/* The short name of a task, as the master and the command line have it: "cart.8f2c1a", and
 * "shop.8f2c1a.web" for a container of a pod. It has the end of the UUID, because instances
 * that start together have the same beginning. Any other id is its own name. */
export function masterTaskName(id: string): string {
  const found = /^(?:.*_)?([^_]+)\.(?:instance-)?[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{6}([0-9a-f]{6})(\.[^.]+)?$/.exec(id.replace(RUN_IN_TASK_ID, ""));
  return found === null ? id : `${found[1]}.${found[2]}${found[3] ?? ""}`;
}

/* The same with the name from the Compose file, if there is one. */
export const shortTask = (id: string): string => masterTaskName(id).replace(/^[^.]+/, (name) => composeName(pathOfTask(id)) ?? name);

/* Return the text as a link target if it is an http or https address, otherwise null.
 * Other addresses, such as javascript: URLs, must not become links. */
export function webAddress(text: string): string | null {
  if (!/^https?:\/\//i.test(text)) return null;
  try {
    const url = new URL(text);
    return url.protocol === "http:" || url.protocol === "https:" ? url.href : null;
  } catch {
    return null;
  }
}

/* Turn a phrase from the server into a sentence, with a capital letter and a full stop. A
 * name at the beginning, such as "cart.8f2c", is not capitalized. */
export const sentence = (text: string): string => (/^[a-z]+[ ,:]/.test(text) && !beginsWithService(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text) + (/[.!?…]$/.test(text) ? "" : ".");

/* An image that Muster has built has the address of the cluster's own registry, which no user writes. */
export const withoutOwnRegistry = (image: string): string => image.replace(/^localhost:5052\//, "");
