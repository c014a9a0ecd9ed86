/* The certificates of the cluster or of one app or project, and why one is missing. */
import { useMemo } from "react";
import { APPS } from "../data/apps";
import type { Failed } from "../data/http";
import { CERTIFICATES, useAnswer } from "../data/store";
import type { AppList, AppRow, Certificate, CertificateList } from "../data/types";
import { isWithin } from "../text/deletion";
import { count, sentence } from "../text/format";
import { Age, Notice, Status, type Tone } from "./basics";

const TONES: Record<string, Tone | undefined> = { valid: "good", failing: "bad", expired: "bad", impossible: "off", unused: "off" };
const SOURCES: Record<string, string | undefined> = { own: "uploaded, ", staging: "from the staging CA, " };

function Row({ c }: { c: Certificate }) {
  return (
    <li>
      <code>{c.name}</code>
      <Status tone={TONES[c.state] ?? "busy"}>{c.state}</Status>
      {c.expires !== undefined && (
        <span className="why">{SOURCES[c.source ?? ""]}expires {c.expires.slice(0, 10)}, on {c.gateways.filter((g) => g.serves).length} of {count(c.gateways.length, "gateway")}</span>
      )}
      {c.reason !== undefined && <p className="why">{sentence(c.reason)} {c.next_try !== undefined && <>Next attempt in <Age at={c.next_try} isAhead />.</>}</p>}
      {c.detail !== undefined && <p className="why">lego: {c.detail}</p>}
      {c.gateways.map((g, n) => g.problem !== undefined && <p className="why" key={n}>{g.host}: {g.problem}</p>)}
    </li>
  );
}

export function Certificates({ app }: { app?: string }) {
  const all = useAnswer<CertificateList>(CERTIFICATES).data?.certificates ?? [];
  const rows = all.filter((c) => app === undefined || c.apps.some((id) => isWithin(id, app))).sort((a, b) => (a.name < b.name ? -1 : 1));
  if (rows.length === 0) return null;
  return (
    <section className="card pad addresses certificates">
      <h2>Certificates</h2>
      <ul className="plain">{rows.map((c) => <Row key={c.name} c={c} />)}</ul>
    </section>
  );
}

const faultOfGateway = (c: Certificate) => c.gateways.find((g) => g.problem !== undefined)?.problem;

function useFailing(): Certificate[] {
  const { data } = useAnswer<CertificateList>(CERTIFICATES);
  return useMemo(() => data?.certificates.filter((c) => TONES[c.state] !== "off" && (c.alarming || TONES[c.state] === "bad" || faultOfGateway(c))) ?? [], [data]);
}

const marked = <T extends AppRow>(app: T, failing: Certificate[]): T => {
  const found = failing.find((c) => c.apps.includes(app.id));
  return found === undefined ? app : { ...app, failingCertificate: found.name };
};

/* An app whose visitors get a warning of their browser must not look well. */
export function useAppsWithCertificates(): { apps?: AppRow[]; error?: Failed } {
  const { data, error } = useAnswer<AppList>(APPS);
  const failing = useFailing();
  const apps = useMemo(() => (failing.length === 0 ? data?.apps : data?.apps.map((app) => marked(app, failing))), [data, failing]);
  return { apps, error };
}

export function useWithCertificate<T extends AppRow>(app?: T): T | undefined {
  const failing = useFailing();
  return app && marked(app, failing);
}

const NAMED = 3;

export function FailingCertificates() {
  const failing = useFailing();
  return failing.length === 0 ? null : (
    <Notice tone="bad" title={failing.length === 1 ? "A certificate has an error." : `${failing.length} certificates have errors.`}>
      {failing.slice(0, NAMED).map((c) => <p key={c.name}><code>{c.name}</code>: {sentence(c.reason ?? faultOfGateway(c) ?? c.state)}</p>)}
    </Notice>
  );
}
