/* The instances of an app at a glance. Up to twelve instances get one cell each. More
 * instances are shown as a bar. */
import type { MarkedApp } from "../data/apps";
import type { AppRow, AppStatus } from "../data/types";
import { speaksCompose } from "../text/compose";
import { capital, statusWord } from "../text/sentences";
import { Status, type Tone } from "./basics";
import { kindsOf } from "./kinds";

const MAX_CELLS = 12;

const TONES: Record<AppStatus, Tone> = { running: "good", deploying: "busy", waiting: "busy", failing: "bad", unhealthy: "bad", finished: "off", suspended: "off" };

export const wordOf = (status: string): string => statusWord(status, speaksCompose());

export function AppStatusMark({ app: { status, symptom, outage, failingCertificate, compose_name: name } }: { app: MarkedApp }) {
  if (outage) return <Status tone={outage === "down" ? "bad" : "busy"}>{capital(outage)}</Status>;
  if (status === "running" && failingCertificate !== undefined) return <Status tone="bad">Certificate error</Status>;
  return <Status tone={TONES[status] ?? "off"}>{symptom ? capital(symptom) : statusWord(status, name !== undefined)}</Status>;
}

export function Instances({ app }: { app: AppRow }) {
  const total = Math.max(app.instances, app.running + app.staged);
  const words = app.holdsOnly === true || app.retired === true ? "volumes only" : app.running === app.instances ? String(app.instances) : `${app.running} of ${app.instances}`;
  return (
    <span className="instances">
      {total > 0 && total <= MAX_CELLS && (
        <span className={total > 8 ? "cells many" : "cells"} aria-hidden="true">
          {kindsOf(app).flatMap(([kind, n], at) => Array.from({ length: n }, (_, k) => <i key={`${at} ${k}`} className={kind} />))}
        </span>
      )}
      {total > MAX_CELLS && (
        <span className="cells bar" aria-hidden="true">
          {kindsOf(app).map(([kind, n], at) => <i key={at} className={kind} style={{ flexGrow: n }} />)}
        </span>
      )}
      {words}
    </span>
  );
}
