/* The frame around every screen: navigation, search, and notices about the connection. */
import { type KeyboardEvent, type ReactNode, useCallback, useEffect, useRef, useState } from "react";
import { refusal } from "./data/feed";
import { useRole } from "./data/people";
import { useAnswer, useLostSince, useShared } from "./data/store";
import type { Status as ClusterStatus } from "./data/types";
import { FOR_APPS, SHORTCUTS, useShortcuts } from "./keys";
import { Age, Logo, Status } from "./parts/basics";
import { Dialog } from "./parts/dialog";
import { OtherMasters } from "./parts/masters";
import { say, Toasts } from "./parts/toast";
import { go, Link, usePlace } from "./router";
import { Person, SignIn } from "./SignIn";
import { speaksCompose, term, terms } from "./text/compose";
import { jobOfTask } from "./text/jobs";

const TABS: [string, string, RegExp][] = [
  ["/projects", "Projects", /^\/projects/],
  ["/apps", "Apps", /^\/(apps|create|edit|tasks)/],
  ["/jobs", "Jobs", /^\/jobs/],
  ["/deployments", "Deployments", /^\/deployments/],
  ["/secrets", "Secrets", /^\/secrets/],
  ["/cluster", "Cluster", /^\/(cluster|nodes|frameworks|volumes|alerts)/],
];

/* A search is a filter of the list of apps, and can be started from every screen. On the
 * screens of jobs, it filters the list of jobs. */
function Search() {
  const { path, query } = usePlace();
  const [list, label] = path.startsWith("/jobs") ? ["/jobs", "Find a job"] : ["/apps", term("Find an app, domain or host")];
  const isList = path === list;
  const text = isList ? query.get("q") ?? "" : "";
  const change = (value: string) => {
    const next = new URLSearchParams(isList ? query : undefined);
    if (value === "") next.delete("q");
    else next.set("q", value);
    const search = next.toString();
    go(`${list}${search === "" ? "" : `?${search}`}`, isList);
  };
  const onKey = (event: KeyboardEvent<HTMLInputElement>) => {
    if (event.key === "Escape") {
      if (text !== "") change("");
      event.currentTarget.blur();
    } else if (event.key === "Enter" || event.key === "ArrowDown") {
      const first = document.querySelector<HTMLElement>("table.apps a.name");
      event.currentTarget.blur();
      if (event.key === "Enter" && text !== "") first?.click();
      else first?.focus();
      event.preventDefault();
    }
  };
  return (
    <label className="search">
      <span className="sr-only">{label}</span>
      <input id="search" type="search" placeholder={label} autoComplete="off" spellCheck={false} value={text} onChange={(e) => change(e.target.value)} onKeyDown={onKey} />
      <kbd aria-hidden="true">/</kbd>
    </label>
  );
}

/* Show a toast when another master becomes the leader. Show a banner if no master answers
 * for longer than a failover takes. */
function Connection({ status }: { status?: ClusterStatus }) {
  const lostSince = useLostSince();
  const why = useShared(refusal);
  const [isLong, setLong] = useState(false);
  const before = useRef<string | null>(null);
  const name = status?.leader?.hostname;
  const leader = status?.leader ? `${name}:${status.leader.port}` : null;
  useEffect(() => {
    if (leader !== null && before.current !== null && before.current !== leader) say(terms`${name ?? ""} is now the leader. Your apps keep running.`);
    before.current = leader ?? before.current;
  }, [leader, name]);
  useEffect(() => {
    setLong(false);
    if (lostSince === 0) return undefined;
    const timer = setTimeout(() => setLong(true), 1_500);
    return () => clearTimeout(timer);
  }, [lostSince]);
  if (lostSince > 0 && isLong) {
    return (
      <div className="banner" role="status">
        No master has responded for <Age at={new Date(lostSince).toISOString()} />. {term("Your apps keep running")}, and this page will reconnect automatically.
        <OtherMasters masters={status?.masters ?? []} />
      </div>
    );
  }
  return why === null ? null : <div className="banner" role="status">{why}</div>;
}

function Help({ onClose, version }: { onClose: () => void; version?: string }) {
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
      <dl className="shortcuts">
        {SHORTCUTS.filter(([keys]) => !speaksCompose() || !FOR_APPS.includes(keys)).map(([keys, text]) => (
          <div key={keys}><dt>{keys.split(" ").map((key) => <kbd key={key}>{key}</kbd>)}</dt><dd>{term(text)}</dd></div>
        ))}
      </dl>
      <div className="buttons">
        <span className="muted grow">{version && `Muster ${version}`}</span>
        <button type="button" className="first" onClick={onClose}>Close</button>
      </div>
    </Dialog>
  );
}

/* The path that decides which tab is marked. A Compose service belongs to the projects, and the task of a job to the jobs. */
function useTabPath(): string {
  const { path } = usePlace();
  if (jobOfTask(path.slice("/tasks/".length)) !== undefined) return "/jobs";
  return /^\/(apps|tasks)\//.test(path) && speaksCompose() ? "/projects" : path;
}

export function Shell({ children }: { children: ReactNode }) {
  const { data: status } = useAnswer<ClusterStatus>("/muster/status");
  const tab = useTabPath();
  const [isHelp, setHelp] = useState(false);
  const showHelp = useCallback(() => setHelp(true), []);
  const isLost = useLostSince() > 0;
  const hasSecrets = useRole("deployer");
  useShortcuts(showHelp);
  return (
    <>
      <a className="skip" href="#main">Skip to content</a>
      <header>
        <Link className="brand" to="/" aria-label="Muster: home"><Logo /><span>Muster</span></Link>
        <nav aria-label="Main">
          {TABS.filter(([to]) => hasSecrets || to !== "/secrets").map(([to, name, where]) => (
            <Link key={to} to={to} className={where.test(tab) ? "on" : ""} aria-current={where.test(tab) ? "page" : undefined}>
              {term(name)}
              {to === "/deployments" && (status?.deployments ?? 0) > 0 && <b>{status?.deployments}<span className="sr-only"> running</span></b>}
            </Link>
          ))}
        </nav>
        <span className="grow" />
        <Search />
        {/* People who may not see the cluster get no status. */}
        {(status !== undefined || isLost) && (
          <Link className="leader" to="/cluster">
            {status?.leader && !isLost ? <Status tone="good"><span>Leader: {status.leader.hostname}</span></Status> : <Status tone="busy"><span>{isLost ? "Disconnected" : "No leader"}</span></Status>}
          </Link>
        )}
        <Person />
        <button type="button" className="help" aria-label="Help" title="Keyboard shortcuts" onClick={showHelp}>?</button>
      </header>
      <Connection status={status} />
      <main id="main" tabIndex={-1}>{children}</main>
      <Toasts />
      {isHelp && <Help version={status?.version} onClose={() => setHelp(false)} />}
      <SignIn />
    </>
  );
}
