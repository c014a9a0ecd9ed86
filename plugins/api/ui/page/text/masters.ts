/* Which master has served this page, and the addresses of the same screen on the others.
 * The leader answers /muster/status, so only the page's own address tells the first. */
import type { Master } from "../data/types";
import { webAddress } from "./format";

type Here = Pick<URL, "protocol" | "hostname" | "port">;

const portOf = (here: Here) => Number(here.port || (here.protocol === "https:" ? 443 : 80));
const inBrackets = (host: string) => (host.includes(":") ? `[${host}]` : host);

/* undefined: the page came through a proxy, or under a name that fits several masters. */
export function servingMaster(masters: Master[], here: Here): Master | undefined {
  const onPort = masters.filter((m) => m.port === portOf(here) || m.marathon_port === portOf(here));
  const named = onPort.filter((m) => [m.hostname?.toLowerCase(), inBrackets(m.ip ?? "")].includes(here.hostname));
  /* A master that is away may have left its port to another master of its host. */
  const fitting = named.length > 0 ? named : onPort;
  const present = fitting.filter((m) => m.status !== "away");
  return present.length === 1 ? present[0] : undefined;
}

/* The address of `path` on a master. It keeps the kind of port and of host name that the
 * browser uses now, because firewalls and certificates may allow only these. A master
 * whose Marathon port is taken serves the page on its other port. */
export function addressOn(master: Master, masters: Master[], here: Here, path: string): string | null {
  const serving = servingMaster(masters, here);
  const isTaken = masters.some((m) => m !== master && m.ip === master.ip && m.marathon_port === master.marathon_port);
  const port = (serving?.port === portOf(here) || isTaken ? 0 : master.marathon_port) || master.port;
  const isByNumber = /^(\[.*\]|[\d.]+)$/.test(here.hostname);
  const host = serving?.ip !== undefined && serving.ip === master.ip ? here.hostname : inBrackets((isByNumber ? master.ip : undefined) ?? master.hostname ?? "");
  return port === undefined || !/^[\w.:[\]-]+$/.test(host) ? null : webAddress(`${here.protocol}//${host}:${port}${path}`);
}
