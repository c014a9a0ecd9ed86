/* What has happened: deployments that have ended, and events. */
import { useState } from "react";
import { useAnswer } from "../data/store";
import type { EndedDeployment, Happening, History } from "../data/types";
import { Link, toApp, toTask } from "../router";
import { count, duration, sentence, shortTask } from "../text/format";
import { verbOf } from "../text/sentences";
import { Age, Fold, Status } from "./basics";
import { WithRuns } from "./jobs";
import { FailureOf } from "./releases";

/* The newest entries of the history, of one app or of all. One entry more than `limit` tells
 * that there are older ones. `history` is missing if the leader is too old to keep one. */
export function useHistory(first: number, app?: string): { history?: History; limit: number; more: () => void } {
  const [limit, setLimit] = useState(first);
  const url = (n: number) => `/muster/history?${app === undefined ? "" : `app=${encodeURIComponent(app)}&`}limit=${n + 1}`;
  const { data } = useAnswer<History>(url(limit));
  /* The shorter list stays on the screen until the longer one has come. */
  const [kept, keep] = useState(data);
  if (data !== undefined && data !== kept) keep(data);
  return { history: data ?? kept, limit, more: () => setLimit(Math.min(limit * 5, 1000)) };
}

interface Shown {
  limit: number;
  more: () => void;
}

const More = ({ length, limit, more }: Shown & { length: number }) => (length > limit ? <button type="button" className="quiet" onClick={more}>Show older ones</button> : null);

/* The name of the event's task, or else of its app, is a link. */
function EventText({ event: { text, task, app } }: { event: Happening }) {
  const [name, to] = task !== undefined ? [shortTask(task), toTask(task)] : [app ?? "", toApp(app ?? "")];
  const at = name === "" ? -1 : text.indexOf(name);
  return at < 0 ? <WithRuns text={text} /> : <>{text.slice(0, at)}<Link to={to}>{name}</Link><WithRuns text={text.slice(at + name.length)} /></>;
}

export function Events({ events, ...shown }: Shown & { events: Happening[] }) {
  return events.length === 0 ? null : (
    <section className="card pad history">
      <h2>Events</h2>
      <ol>
        {events.slice(0, shown.limit).map((event, n) => (
          <li key={n}>
            <Status tone={event.bad ? "bad" : "off"}><span className="sr-only">{event.bad ? "A problem:" : ""}</span></Status>
            <span className="grow"><EventText event={event} /></span>
            <span className="muted"><Age at={event.at} suffix=" ago" /></span>
          </li>
        ))}
      </ol>
      <More length={events.length} {...shown} />
    </section>
  );
}

const NAMED = 3;
const RESULTS = { succeeded: "succeeded", failed: "failed", cancelled: "was cancelled" };
const after = (ms: number) => (ms < 1_000 ? "within a second" : `after ${duration(ms)}`);

export function EndedDeployments({ deployments, ...shown }: Shown & { deployments: EndedDeployment[] }) {
  return deployments.length === 0 ? null : (
    <section className="card pad history">
      <h2>Ended deployments</h2>
      <ol>
        {deployments.slice(0, shown.limit).map((d) => (
          <li key={d.id}>
            <div className="grow">
              {d.actions.slice(0, NAMED).map((a) => <div key={a.app}>{verbOf(a.action)} <Link to={toApp(a.app)}>{a.app}</Link></div>)}
              {d.app_count > NAMED && <div>and {count(d.app_count - NAMED, "more app")}</div>}
              {d.actions.length === 0 && <div>No instance had to change</div>}
              <div className="why">
                <Status tone={d.result === "succeeded" ? "good" : "bad"}>{d.undoes === undefined ? "It" : d.automatic ? "The automatic rollback" : "The rollback"} {RESULTS[d.result]} {after(Date.parse(d.ended) - Date.parse(d.version))}.</Status>
                {d.why && <div><WithRuns text={sentence(d.why)} /></div>}
              </div>
              {d.result === "failed" && <Fold title="Why it failed"><FailureOf id={d.id} /></Fold>}
            </div>
            <span className="muted"><Age at={d.ended} suffix=" ago" /></span>
          </li>
        ))}
      </ol>
      <More length={deployments.length} {...shown} />
    </section>
  );
}
