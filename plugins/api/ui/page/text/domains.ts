/* Finds domains, adds them to the member `expose` of an app, and takes them out. */
import type { Definition } from "../data/types";

interface Entry {
  port?: string | number;
  host?: string;
  path?: string;
  protocol?: string;
  public?: number;
  redirectFrom?: string[];
  roleCheck?: unknown;
}

interface Port {
  index: number;
  name?: string;
  text: string;
}

export const exposedOf = (app: Definition): Entry[] => (app.expose ?? []) as Entry[];
/* The editor's text may be any JSON. */
export const hasRole = (app: Definition): boolean => Array.isArray(app.expose) && exposedOf(app).some((entry) => entry?.roleCheck);

/* People paste addresses from their browser. */
export const hostOf = (typed: string): string => typed.trim().toLowerCase().replace(/^https?:\/\/|\/$/g, "");

export interface Domain {
  app: string;
  /* The host name with any path. */
  text: string;
  /* Missing: the domain is a wildcard, or no gateway serves it. */
  url?: string;
}

/* A word of a search finds a domain if it is a part of it, or an address that the domain serves. */
export function hasDomain(domains: Domain[], word: string): boolean {
  const typed = hostOf(word).replace(/[?#].*/, "").replace(/:\d+(?=\/|$)/, "");
  const addresses = [typed, typed.replace(/^[^./]+/, "*")];
  return typed !== "" && domains.map(({ text }) => text.toLowerCase()).some((text) => text.includes(typed) || addresses.some((address) => `${address}/`.startsWith(`${text}/`)));
}

/* The ports to which a domain can lead. */
export function portsOf(app: Definition): Port[] {
  const lists = [(app.container as Definition | undefined)?.portMappings, app.portDefinitions];
  const ports = (lists.find((list) => Array.isArray(list) && list.length > 0) ?? []) as { name?: string; containerPort?: number; protocol?: string }[];
  return ports.flatMap(({ name, containerPort, protocol }, index) => (protocol === "udp" ? [] : [{ index, name, text: String(containerPort || name || `number ${index + 1}`) }]));
}

/* A service in the host's network has no ports of its own. */
export const mayGetPort = (app: Definition): boolean => (app.networks as { mode?: string }[] | undefined)?.some(({ mode }) => mode?.startsWith("container")) === true;

/* The port with this number. If the service does not declare it, `container` has a mapping for it, which deploys keep with the domain. */
export function withPort(app: Definition, number: number): { port: Port; container?: Definition } {
  const declared = portsOf(app).find(({ text }) => text === String(number));
  if (declared !== undefined) return { port: declared };
  const container = app.container as Definition & { portMappings?: unknown[] };
  const [name, mappings] = [`domain-${number}`, container.portMappings ?? []];
  const isBridge = (app.networks as { mode: string }[])[0].mode === "container/bridge";
  return { port: { index: mappings.length, name, text: String(number) }, container: { ...container, portMappings: [...mappings, { name, containerPort: number, hostPort: isBridge ? 0 : undefined }] } };
}

/* All entries of a port must agree on its protocol. */
export function entryFor(app: Definition, { index, name }: Port, host: string): Entry {
  const protocol = exposedOf(app).find((entry) => [index, name].includes(entry.port ?? 0) && entry.protocol)?.protocol ?? "http";
  return { host, port: name ?? index, protocol };
}

const OF_A_DOMAIN = ["host", "path", "https", "redirectFrom", "stripPath", "timeoutSeconds", "basicAuth", "requestsPerMinute", "responseHeaders"];

/* The entry's domain, and then the addresses that redirect to it. */
const addressesOf = ({ host = "", path = "", redirectFrom = [] }: Entry): string[] => [host, ...redirectFrom].map((name) => hostOf(name + path));

/* The addresses of the entry that has this one, with its domain first. */
export const siteOf = (app: Definition, address: string): string[] | undefined => exposedOf(app).map(addressesOf).find((all) => all.includes(hostOf(address)));

/* The new value of `expose`, without a redirect, or without a domain and its redirects. An entry that also has a public port or an inner one keeps those. */
export function withoutDomain(app: Definition, address: string): Entry[] | null {
  if (!siteOf(app, address)) throw new Error("This address comes from a label. Edit the service to remove it.");
  const rest = exposedOf(app).flatMap((entry): Entry[] => {
    const place = addressesOf(entry).indexOf(hostOf(address));
    if (place < 0) return [entry];
    if (place > 0) {
      const { redirectFrom = [], ...others } = entry;
      return [redirectFrom.length > 1 ? { ...others, redirectFrom: redirectFrom.filter((_, n) => n !== place - 1) } : others];
    }
    const gone = entry.public === undefined ? [...OF_A_DOMAIN, "allowFrom"] : OF_A_DOMAIN;
    return "public" in entry || "as" in entry ? [Object.fromEntries(Object.entries(entry).filter(([key]) => !gone.includes(key)))] : [];
  });
  return rest.length === 0 ? null : rest;
}
