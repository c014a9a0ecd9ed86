/* Where visitors reach a project, and the dialogs that add and remove a domain. */
import { useState } from "react";
import { changeMembers, inUrl } from "../../data/changes";
import { CERTIFICATES, SERVICES, useAnswer, useAnswers } from "../../data/store";
import type { AppPage, AppRow, CertificateList, Definition, ServiceList } from "../../data/types";
import { AdditionNote, ApplyNote } from "../../parts/applied";
import { Card, Fold } from "../../parts/basics";
import { ChangeDialog, Input, useDialog } from "../../parts/dialog";
import { entryFor, exposedOf, hostOf, mayGetPort, portsOf, siteOf, withoutDomain, withPort } from "../../text/domains";
import { nameOf } from "../../text/format";
import { nameIn } from "../../text/projects";
import { Address, ServiceProblems, withComposeName } from "../app/Addresses";
import { Choice } from "../edit/fields";

function AddDomain({ id, apps, first, onClose }: { id: string; apps: AppRow[]; first: string; onClose: () => void }) {
  const [text, setText] = useState("");
  const [{ app, index }, choose] = useState({ app: first, index: 0 });
  const { data, error } = useAnswer<AppPage>(app === "" ? null : `/muster/apps${inUrl(app)}`);
  const hasHttps = useAnswer<CertificateList>(CERTIFICATES).data?.enabled;
  const ports = portsOf(data?.definition ?? {});
  const host = hostOf(text);
  const [typedPort, setTypedPort] = useState("");
  const canAdd = data !== undefined && mayGetPort(data.definition);
  const isTyped = canAdd && index >= ports.length;
  const number = /^\d{1,5}$/.test(typedPort) && Number(typedPort) <= 65535 ? Number(typedPort) : 0;
  const portIn = (now: Definition) => (isTyped ? withPort(now, number) : { port: ports[index] });
  const chosen = data && (isTyped ? number > 0 : index < ports.length) ? portIn(data.definition) : undefined;
  const entry = data && chosen && entryFor(data.definition, chosen.port, host || "DOMAIN");
  const run = (force: boolean) => changeMembers(app, (now) => ({ container: portIn(now).container, expose: [...exposedOf(now), entry] }), force);
  const written = entry && { ...entry, port: Number(chosen.port.text) || entry.port };
  return (
    <ChangeDialog title="Add a domain" verb="Add" isReady={entry !== undefined && host !== ""} run={run} done={`${host} is added.`} onClose={onClose}>
      <Input label="Domain" placeholder="shop.example.org" value={text} onChange={setText} />
      <div className="row two-fields">
        <Choice label="Service" value={app} choices={[["", "Choose one"], ...apps.map((one): [string, string] => [one.id, nameIn(id, one.id)])]} onChange={(next) => choose({ app: next, index: 0 })} />
        {ports.length > 0 && <Choice label="Port" value={String(index)} choices={[...ports.map((port) => port.text), ...(canAdd ? ["Another port"] : [])].map((name, n) => [String(n), name])} onChange={(n) => choose({ app, index: Number(n) })} />}
      </div>
      {isTyped && <Input label="Port that the service listens on" inputMode="numeric" placeholder="3000" value={typedPort} onChange={(next) => setTypedPort(next.trim())} />}
      {error && <p className="problem" role="alert">{error.message}</p>}
      {data && ports.length === 0 && !canAdd && <p className="problem">This service has no network of its own, so a domain cannot lead to it.</p>}
      <p>
        The port must serve HTTP. Point the domain&apos;s DNS records to the cluster&apos;s gateways. {chosen?.container ? "The service restarts once, to open the port." : "No instances are restarted."}{" "}
        {hasHttps ? "Muster requests a TLS certificate automatically." : hasHttps === false && <>The domain gets a certificate once an admin has run <code>muster https enable</code>.</>}
      </p>
      {written && <AdditionNote id={app} yaml={`expose:\n- ${Object.entries(data?.compose_summary ? written : entry).map(([key, value]) => `${key}: ${JSON.stringify(value)}`).join("\n  ")}`} />}
    </ChangeDialog>
  );
}

/* `address` is a host name with any path. */
function RemoveDomain({ app, address, onClose }: { app: string; address: string; onClose: () => void }) {
  const { data, error } = useAnswer<AppPage>(`/muster/apps${inUrl(app)}`);
  const [domain = hostOf(address), ...redirects] = siteOf(data?.definition ?? {}, address) ?? [];
  const run = (force: boolean) => changeMembers(app, (now) => ({ expose: withoutDomain(now, address) }), force);
  return (
    <ChangeDialog title={`Remove ${address}?`} verb="Remove" isGrave isReady={data !== undefined} run={run} done={`${address} is removed.`} onClose={onClose}>
      {domain === hostOf(address) ? <p>Visitors no longer reach {nameOf(app)} at this address.</p> : <p>This address no longer redirects to {domain}, which stays.</p>}
      {domain === hostOf(address) && redirects.length > 0 && <p><b>This also removes the {redirects.length > 1 ? "redirects" : "redirect"} from {redirects.join(", ")}.</b></p>}
      {error && <p className="problem" role="alert">{error.message}</p>}
      <ApplyNote id={app} removes={`domain ${domain}`} />
    </ChangeDialog>
  );
}

export function Domains({ id, apps, mayChange }: { id: string; apps: AppRow[]; mayChange: boolean }) {
  const answers = useAnswers<ServiceList>(apps.map((app) => `${SERVICES}?app=${encodeURIComponent(app.id)}&view=brief`));
  const { dialog, open, close } = useDialog();
  const services = answers.flatMap(({ data }) => data?.services.slice(0, 1) ?? []);
  const all = services.flatMap((service) => (service.addresses ?? []).map((address) => ({ app: service.id, address })));
  const outer = ["route", "public"].flatMap((kind) => all.filter(({ address }) => address.kind === kind));
  const inner = all.filter(({ address }) => address.kind === "inner" && address.served);
  const choices = apps.filter((app) => app.containers === undefined);
  /* Only a service that is known to speak HTTP is proposed. */
  const first = [...outer, ...all].find(({ app, address }) => address.url !== undefined && choices.some((one) => one.id === app))?.app ?? "";
  const error = answers.find((answer) => answer.error)?.error;
  return apps.length === 0 ? null : (
    <>
      <ServiceProblems services={services} />
      <Card title="Addresses" className="addresses" action={mayChange && choices.length > 0 && <button type="button" onClick={() => open(<AddDomain id={id} apps={choices} first={first} onClose={close} />)}>Add domain</button>}>
        {outer.length === 0 && <p className="muted">{error ? "The addresses are not known, because the leader lists no services." : answers.every(({ data }) => data) ? "No service has a domain or a public port." : "…"}</p>}
        <ul className="plain">
          {outer.map(({ app, address }, n) => (
            <Address key={n} address={address} hasPort={false} service={nameIn(id, app)}>
              {mayChange && address.kind === "route" && <button type="button" className="quiet faint" aria-label={`Remove ${address.text}`} onClick={() => open(<RemoveDomain app={app} address={address.text} onClose={close} />)}>Remove</button>}
            </Address>
          ))}
        </ul>
        {inner.length > 0 && <Fold title="Internal addresses"><ul className="plain">{inner.map(({ app, address }, n) => <li key={n}><code>{withComposeName(app, address).text}</code></li>)}</ul></Fold>}
        {dialog}
      </Card>
    </>
  );
}
