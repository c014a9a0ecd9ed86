/* What has happened: the lasting history, and the deployments and events that the leader remembers. */
import { useState } from "react";
import { type Subject, timelineUrl } from "../data/history";
import { projectUrl } from "../data/projects";
import { useAnswer, useKeptAnswer } from "../data/store";
import type { EndedDeployment, Happening, History, ProjectPage, Timeline, TimelineEntry } from "../data/types";
import { Link, toApp, toProject, toTask } from "../router";
import { composeName, isHolder, speaksCompose, term } from "../text/compose";
import { count, duration, groupOf, masterTaskName, nameOf, sentence, shortTask } from "../text/format";
import { verbOf } from "../text/sentences";
import { Age, Fold, Status } from "./basics";
import { WithRuns } from "./jobs";
import { Named } from "./names";
import { FailureOf, OutcomeMark } from "./releases";

/* The newest entries of the history, of one app or of all. One entry more than `limit` tells
 * that there are older ones. */
export function useHistory(first: number, app?: string): { history?: History; limit: number; more: () => void } {
  const [limit, setLimit] = useState(first);
  const url = (n: number) => `/muster/history?${app === undefined ? "" : `app=${encodeURIComponent(app)}&`}limit=${n + 1}`;
  return { history: useKeptAnswer<History>(url(limit)).data, limit, more: () => setLimit(Math.min(limit * 5, 1000)) };
}

interface Shown {
  limit: number;
  more: () => void;
}

const More = ({ length, limit, more }: Shown & { length: number }) => (length > limit ? <button type="button" className="quiet" onClick={more}>Show older</button> : null);

/* The name of the event's task, or else of its app, is a link. */
function EventText({ event: { text, task, app } }: { event: Happening }) {
  /* The leader names a Compose service without its project's path. */
  const ofApp = app === undefined || text.includes(app) ? app ?? "" : nameOf(app);
  const [name, to] = task !== undefined ? [masterTaskName(task), toTask(task)] : [ofApp, toApp(app ?? "")];
  const at = name === "" ? -1 : task !== undefined || name === app ? text.indexOf(name) : ` ${text}`.indexOf(` ${name} `);
  return at < 0 ? <WithRuns text={text} /> : <><Named text={text.slice(0, at)} /><Link to={to}>{task === undefined ? <Named text={name} /> : shortTask(task)}</Link><WithRuns text={text.slice(at + name.length)} /></>;
}

function Entries({ entries, onUser }: { entries: (Happening & Pick<TimelineEntry, "user">)[]; onUser?: (user: string) => void }) {
  /* With its position as the key, a link would change its target when a new entry comes. */
  const names = entries.map(({ at, text }) => at + text);
  return entries.length === 0 ? <p className="muted">There are no entries.</p> : (
    <ol>
      {entries.map(({ user, ...event }, n) => (
        <li key={`${n - names.indexOf(names[n])} ${names[n]}`}>
          <Status tone={event.bad ? "bad" : "off"}><span className="sr-only">{event.bad ? "A problem:" : ""}</span></Status>
          <span className="grow">
            <EventText event={event} />
            {user && <span className="muted"> · by <button type="button" className="quiet" title="Show only this user's entries" onClick={() => onUser?.(user)}>{user}</button></span>}
          </span>
          <span className="muted"><Age at={event.at} suffix=" ago" /></span>
        </li>
      ))}
    </ol>
  );
}

function LeaderEvents({ app, first }: { app?: string; first: number }) {
  const { history, ...shown } = useHistory(first, app);
  return history === undefined ? null : <><Entries entries={history.events.slice(0, shown.limit)} /><More length={history.events.length} {...shown} /></>;
}

const KINDS = { "": "All events", change: "Changes", release: "Releases", task: "Task exits", backup: "Backups", alert: "Alerts" };
const CLUSTER_KINDS = { ...KINDS, job: "Jobs", host: "Hosts", leader: "Elections" };

/* The leader's own events have more detail, and stand in where there is no lasting history. */
export function HistoryCard({ of, limit }: { of: Subject; limit: number }) {
  const [{ kind, user, cursors }, setView] = useState({ kind: "", user: "", cursors: [] as string[] });
  const { data, error } = useKeptAnswer<Timeline>(timelineUrl({ ...of, kind: kind === "events" ? "" : kind, user, limit, before: cursors[0] }));
  const isOff = error?.status === 404;
  if (isOff && of.host !== undefined) return null;
  const onUser = (name: string) => setView({ kind, user: name, cursors: [] });
  const turn = (to: string[]) => setView({ kind, user, cursors: to });
  const next = data?.next;
  return (
    <section className="card pad history">
      <div className="over">
        <h2>History</h2>
        {user !== "" && <button type="button" className="chip on" title="Show all users' entries" onClick={() => onUser("")}>{user} ×</button>}
        {!isOff && of.host === undefined && (
          <select className="chip" aria-label="Event type" value={kind} onChange={(e) => setView({ kind: e.target.value, user: "", cursors: [] })}>
            {Object.entries(of.app === undefined ? CLUSTER_KINDS : KINDS).map(([key, words]) => <option key={key} value={key}>{term(words)}</option>)}
            {!speaksCompose() && <option value="events">Since the last election</option>}
          </select>
        )}
      </div>
      {isOff || kind === "events" ? <LeaderEvents app={of.app} first={limit} /> : (
        <>
          {error ? <p className="muted">{error.message}</p> : data && <Entries entries={data.entries} onUser={onUser} />}
          <div className="together">
            {next !== undefined && <button type="button" className="quiet" disabled={next === cursors[0]} onClick={() => turn([next, ...cursors])}>Older</button>}
            {cursors.length > 0 && <button type="button" className="quiet" onClick={() => turn(cursors.slice(1))}>Newer</button>}
          </div>
        </>
      )}
      {isOff && <p className="hint">Persistent history is disabled. Only events since the last leader election are shown.</p>}
    </section>
  );
}

const NAMED = 3;
const RESULTS = { succeeded: "succeeded", failed: "failed", cancelled: "was cancelled" };
const after = (ms: number) => (ms < 1_000 ? "within a second" : `after ${duration(ms)}`);

/* A Compose release can fail after its deployment has succeeded, so only its project knows the result. */
function Result({ deployment: d }: { deployment: EndedDeployment }) {
  const project = d.actions.filter((a) => composeName(a.app) !== undefined).map((a) => groupOf(a.app))[0] as string | undefined;
  const { data, error } = useAnswer<ProjectPage>(project === undefined ? null : `${projectUrl(project)}?releases=true`);
  const release = data?.releases?.find((one) => one.deploymentId === d.id);
  if (project !== undefined && (data ?? error) === undefined) return null;
  if (data && release) return <><Link to={toProject(data.id)}>Release {release.number} of {data.id.slice(1)}</Link>{"\u2002"}<OutcomeMark release={release} /></>;
  /* A release in several steps has several deployments, and the last one stands for it. */
  const [tone, word] = d.result !== "succeeded" ? ["bad" as const, RESULTS[d.result]] : project === undefined ? ["good" as const, RESULTS.succeeded] : ["off" as const, "finished"];
  return <Status tone={tone}>{d.undoes === undefined ? "The deployment" : d.automatic ? "The automatic rollback" : "The rollback"} {word} {after(Date.parse(d.ended) - Date.parse(d.version))}.</Status>;
}

function Actions({ deployment: { actions, app_count: total } }: { deployment: EndedDeployment }) {
  const own = actions.filter((a) => !isHolder(a.app));
  const more = total - (actions.length - own.length) - NAMED;
  return (
    <>
      {own.slice(0, NAMED).map((a) => <div key={a.app}>{verbOf(a.action)} <Link to={toApp(a.app)}><Named text={a.app} /></Link></div>)}
      {more > 0 && <div>and {count(more, term("more app"))}</div>}
      {own.length === 0 && <div>No instances changed</div>}
    </>
  );
}

export function EndedDeployments({ deployments, ...shown }: Shown & { deployments: EndedDeployment[] }) {
  return deployments.length === 0 ? null : (
    <section className="card pad history">
      <h2>Finished deployments</h2>
      <ol>
        {deployments.slice(0, shown.limit).map((d) => (
          <li key={d.id}>
            <div className="grow">
              <Actions deployment={d} />
              <div className="why">
                <Result deployment={d} />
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
