/* Reads and changes single members of an app definition, named by their path, such as
 * "container.docker.image". Everything else in the definition stays as it is. */
import type { Definition } from "../../data/types";
import { differences } from "../../text/differences";

type Json = unknown;

export function member(definition: Json, path: string): Json {
  return path.split(".").reduce<Json>((at, key) => (typeof at === "object" && at !== null ? (at as Record<string, Json>)[key] : undefined), definition);
}

/* A copy with the new value. The value undefined removes the member. Objects that become
 * empty as a result are removed too. */
export function withMember(definition: Definition, path: string, value: Json): Definition {
  const [key, ...rest] = path.split(".");
  const copy: Definition = { ...definition };
  const inner = rest.length === 0 ? value : withMember((copy[key] ?? {}) as Definition, rest.join("."), value);
  const isGone = inner === undefined || (rest.length > 0 && Object.keys(inner as object).length === 0);
  if (isGone) delete copy[key];
  else copy[key] = inner;
  return copy;
}

/* Return true if the value holds anything but the defaults that the server writes for a
 * container: false, empty lists and empty objects. */
export function isSet(value: Json): boolean {
  if (Array.isArray(value)) return value.length > 0;
  if (typeof value === "object" && value !== null) return Object.values(value).some(isSet);
  return value !== undefined && value !== null && value !== false;
}

/* Adjust the container after its image has changed. The image field is often empty for a moment, while the user replaces the image. So this function never
 * removes a setting. But the server
 * refuses `docker` and `container` without an image, so this function removes these
 * objects if they hold no settings. */
export function afterImageChange(definition: Definition): Definition {
  const type = member(definition, "container.type") ?? "DOCKER";
  if (typeof member(definition, "container.docker.image") === "string") return withMember(definition, "container.type", type);
  const next = isSet(member(definition, "container.docker")) ? definition : withMember(definition, "container.docker", undefined);
  /* The type MESOS is a setting too, because DOCKER is the default. */
  const hasSettings = type !== "DOCKER" || isSet(withMember(next, "container.type", undefined).container);
  return hasSettings ? next : withMember(next, "container", undefined);
}

/* Adjust the container after its volumes have changed. Without an image, the server accepts
 * volumes only in a container of the type MESOS, and the container is of no use without them. */
export function afterVolumeChange(definition: Definition): Definition {
  if (isSet(member(definition, "container.docker"))) return definition;
  const hasSettings = isSet(withMember(definition, "container.type", undefined).container);
  return withMember(definition, hasSettings ? "container.type" : "container", hasSettings ? "MESOS" : undefined);
}

/* "/container/docker/image" for "container.docker.image": how the server names a member. */
const serverPath = (path: string) => `/${path.replace(/\./g, "/")}`;

export interface Problem {
  path: string;
  text: string;
}

/* The problems of one field. A field that shows a list also shows the problems inside it. */
export function problemsAt(problems: readonly Problem[], path: string): Problem[] {
  const wanted = serverPath(path);
  return problems.filter((p) => p.path === wanted || p.path.startsWith(`${wanted}/`) || p.path.startsWith(`${wanted}(`));
}

/* The problems that may still exist. A problem is out of date when the top-level member
 * that contains it has changed since the definition was sent to the server. */
export function openProblems(problems: readonly Problem[], sent: Definition, now: Definition): Problem[] {
  const top = (p: Problem) => p.path.slice(1).split(/[/(]/)[0];
  const value = (definition: Definition, p: Problem) => JSON.stringify(top(p) === "" ? definition : definition[top(p)]);
  return problems.filter((p) => value(sent, p) === value(now, p));
}

/* Members that the server adds to a definition, and that no client sends back. */
const COMPUTED = ["version", "versionInfo", "deployments", "tasks", "tasksStaged", "tasksRunning", "tasksHealthy", "tasksUnhealthy", "lastTaskFailure", "ports", "uris"];

export function editable(definition: Definition): Definition {
  return Object.fromEntries(Object.entries(definition).filter(([key]) => !COMPUTED.includes(key)));
}

/* The definition with which an app goes back to an old version. It keeps its present number of
 * instances, as with `muster app rollback`, unless the versions differ in nothing else. */
export function restored(old: Definition, present: Definition, hasOtherSecrets = false): Definition {
  const path = Array.isArray(present.containers) ? "scaling.instances" : "instances";
  const next = withMember(old, path, member(present, path));
  return editable(differences(present, next).length === 0 && !hasOtherSecrets ? old : next);
}

/* Return the definition of a new app that is a copy of this app. A service port can
 * belong to only one app. So the service ports are reset, and the server assigns free
 * ports. With requirePorts, `port` is a host port that the program may need, so it is
 * kept. A public port, a host or an alias belongs to one app too, so the copy lacks them. */
export function cloned(definition: Definition): Definition {
  const copy = { ...definition, id: `${String(definition.id ?? "").replace(/^\//, "")}-copy` };
  const change = (at: Definition, path: string, free: (port: Definition) => Definition) => {
    const ports = member(at, path);
    return Array.isArray(ports) ? withMember(at, path, (ports as Definition[]).map(free)) : at;
  };
  const outer = ["public", "loopback", "host", "path", "https", "redirectFrom", "stripPath", "timeoutSeconds", "allowFrom", "basicAuth", "requestsPerMinute", "responseHeaders"];
  const unclaimed = change(withMember(copy, "aliases", undefined), "expose", (entry) => outer.reduce((rest, key) => withMember(rest, key, undefined), entry));
  const next = change(unclaimed, "container.portMappings", (port) => withMember(port, "servicePort", undefined));
  return definition.requirePorts === true ? next : change(next, "portDefinitions", (port) => withMember(port, "port", 0));
}
