/* Where clients reach an app, and what keeps them from it. */
import type { ReactNode } from "react";
import { SERVICES, useAnswer } from "../../data/store";
import type { AppPage, Service, ServiceAddress, ServiceList } from "../../data/types";
import { Notice } from "../../parts/basics";
import { Named } from "../../parts/names";
import { composeName, speaksCompose } from "../../text/compose";
import { count, webAddress } from "../../text/format";

/* The app's service, and then the VIPs of its ports. A cluster that does not use services, and a leader that lacks them, give none. */
export function useServices(id: string, app?: AppPage): { services: Service[]; gateways: number } {
  const { data } = useAnswer<ServiceList>(`${SERVICES}?app=${encodeURIComponent(id)}&view=brief`);
  const isWanted = (data?.host_count ?? 0) > 0 || app?.definition.expose !== undefined;
  return { services: isWanted ? data?.services ?? [] : [], gateways: data?.gateway_count ?? 0 };
}

export const isServed = (service?: Service): boolean => service?.addresses?.some((address) => address.served) ?? false;

export function ServiceProblems({ services }: { services: Service[] }) {
  const problems = services.flatMap((service) => service.problems);
  if (problems.length === 0) return null;
  return (
    <Notice title="Not all addresses work as written.">
      {problems.map(({ host, text }, n) => <p key={n}>{host === undefined ? "" : `${host}: `}<Named text={text} /></p>)}
    </Notice>
  );
}

/* The services of a Compose project reach each other by the names in their file. */
export function withComposeName(id: string, address: ServiceAddress): ServiceAddress {
  const name = composeName(id);
  const isOwn = name !== undefined && address.kind === "inner" && address.text.startsWith(id.split("/").reverse().join("."));
  return isOwn ? { ...address, url: undefined, text: address.text.replace(/^[^:]+/, name) } : address;
}

function reach({ kind, served }: ServiceAddress): string {
  if (kind === "inner") return served ? (speaksCompose() ? "inside the project" : "inside the cluster") : "no host resolves service names";
  return served ? "from outside" : "no gateway serves it";
}

/* Only tasks can look up an inner name, so the browser gets no link to it. */
export function Address({ address, hasPort, service, children }: { address: ServiceAddress; hasPort: boolean; service?: string; children?: ReactNode }) {
  const link = address.served && address.kind !== "inner" ? webAddress(address.url ?? "") : null;
  const text = address.url ?? address.text.replace(/^:/, "public port ");
  return (
    <li>
      {link === null ? <code>{text}</code> : <a className="port" href={link} target="_blank" rel="noreferrer">{text}</a>}
      <span className="why">{service && `${service}, `}{hasPort && `port ${address.port}, `}{reach(address)}</span>
      {children}
    </li>
  );
}

/* The leader names at most this many gateways for a public port. */
const NAMED_GATEWAYS = 3;

export function Addresses({ services, gateways }: { services: Service[]; gateways: number }) {
  const own = services[0];
  const all = services.flatMap((service) => service.addresses?.map((address) => withComposeName(service.id, address)) ?? []);
  if (own === undefined || all.length === 0) return null;
  const hasPorts = new Set(all.map((address) => address.port)).size > 1;
  const sorted = [...all.filter((address) => address.kind !== "inner"), ...all.filter((address) => address.kind === "inner")];
  return (
    <section className="card pad addresses">
      <div className="over">
        <h2 className="grow">Addresses</h2>
        {isServed(own) && <span className="why">Traffic goes to {own.up} of {count(own.instance_count ?? 0, "instance")}</span>}
      </div>
      <ul className="plain">{sorted.map((address, n) => <Address key={n} address={address} hasPort={hasPorts} />)}</ul>
      {gateways > NAMED_GATEWAYS && all.some((address) => address.kind === "public" && address.served) && <p className="why">The cluster has {count(gateways, "gateway")}. Not all are listed.</p>}
    </section>
  );
}
