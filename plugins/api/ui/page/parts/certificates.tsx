/* The certificates of the cluster or of one app, and why one is missing. */
import { CERTIFICATES, useAnswer } from "../data/store";
import { count, sentence } from "../text/format";
import { Age, Status, type Tone } from "./basics";

interface Certificate {
  name: string;
  state: string;
  apps: string[];
  gateways: { host: string; serves: boolean; problem?: string }[];
  source?: string;
  reason?: string;
  detail?: string;
  expires?: string;
  next_try?: string;
}

const TONES: Record<string, Tone | undefined> = { valid: "good", failing: "bad", expired: "bad", impossible: "off", unused: "off" };
const SOURCES: Record<string, string | undefined> = { own: "your own, ", staging: "from the test CA, " };

function Row({ c }: { c: Certificate }) {
  return (
    <li>
      <code>{c.name}</code>
      <Status tone={TONES[c.state] ?? "busy"}>{c.state}</Status>
      {c.expires !== undefined && (
        <span className="why">{SOURCES[c.source ?? ""]}until {c.expires.slice(0, 10)}, on {c.gateways.filter((g) => g.serves).length} of {count(c.gateways.length, "gateway")}</span>
      )}
      {c.reason !== undefined && <p className="why">{sentence(c.reason)} {c.next_try !== undefined && <>Next try in <Age at={c.next_try} isAhead />.</>}</p>}
      {c.detail !== undefined && <p className="why">lego: {c.detail}</p>}
      {c.gateways.map((g, n) => g.problem !== undefined && <p className="why" key={n}>{g.host}: {g.problem}</p>)}
    </li>
  );
}

export function Certificates({ app }: { app?: string }) {
  const all = useAnswer<{ certificates: Certificate[] }>(CERTIFICATES).data?.certificates ?? [];
  const rows = all.filter((c) => app === undefined || c.apps.includes(app)).sort((a, b) => (a.name < b.name ? -1 : 1));
  if (rows.length === 0) return null;
  return (
    <section className="card pad addresses certificates">
      <h2>Certificates</h2>
      <ul className="plain">{rows.map((c) => <Row key={c.name} c={c} />)}</ul>
    </section>
  );
}
