/* All apps, which of them have problems, and why. */
import { useMemo, useRef, useState } from "react";
import { inRoot } from "../../data/root";
import { useDomains } from "../../data/domains";
import { useAnswer } from "../../data/store";
import type { AppRow, NodeList } from "../../data/types";
import { Empty, Loading, Notice } from "../../parts/basics";
import { FailingCertificates, useAppsWithCertificates } from "../../parts/certificates";
import { wordOf } from "../../parts/instances";
import { DeployCommands } from "../../parts/instructions";
import { Attention, Outages } from "../../parts/outages";
import { For } from "../../parts/role";
import { onArrow, useMedia, usePart } from "../../parts/window";
import { go, Link, toApp, toNode, toProject, usePlace } from "../../router";
import { speaksCompose, term, terms } from "../../text/compose";
import { type Domain, hasDomain } from "../../text/domains";
import { count, nameOf, whole } from "../../text/format";
import { sortedBy } from "../../text/order";
import { isListed } from "../../text/projects";
import { sumUpApps } from "../../text/sentences";
import { type Filter, filterOf, healthOf, isShown, labelsOf, labelText, type Line, linesOf, wordsOf } from "./filter";
import { GroupActions } from "./GroupActions";
import { AppLine, GroupLine, Heads, heightOf } from "./rows";

const STATUSES = ["failing", "unhealthy", "waiting", "deploying", "running", "finished", "suspended"];

/* Change one part of the filter and keep the others. */
function choose(name: string, value: string): void {
  const query = new URLSearchParams(location.search);
  if (value === "") query.delete(name);
  else query.set(name, value);
  const text = query.toString();
  go(`/apps${text === "" ? "" : `?${text}`}`, true);
}

const chooseLabel = (label: string) => choose("label", label);

function countBy(apps: AppRow[], keys: (app: AppRow) => string[]): [string, number][] {
  const counts = new Map<string, number>();
  apps.forEach((app) => keys(app).forEach((key) => counts.set(key, (counts.get(key) ?? 0) + 1)));
  return sortedBy([...counts], ([key]) => key.toLowerCase()).sort((a, b) => b[1] - a[1]);
}

function Choice({ name, all, value, options }: { name: string; all: string; value: string; options: [string, number][] }) {
  if (options.length === 0 && value === "") return null;
  const known = options.some(([option]) => option === value) || value === "";
  return (
    <select className={`chip ${value === "" ? "" : "on"}`} aria-label={all} value={value} onChange={(e) => choose(name, e.target.value)}>
      <option value="">{all}</option>
      {!known && <option value={value}>{value}</option>}
      {options.slice(0, 200).map(([option, n]) => (
        <option key={option} value={option}>{`${option} (${n})`}</option>
      ))}
    </select>
  );
}

function Chips({ apps, filter }: { apps: AppRow[]; filter: Filter }) {
  const statuses = new Map(countBy(apps, (app) => [app.status]));
  const labels = useMemo(() => countBy(apps, (app) => labelsOf(app).map(([k, v]) => labelText(k, v))), [apps]);
  const healths = countBy(apps.filter((app) => app.has_checks), (app) => [healthOf(app)]);
  const chip = (status: string, text: string, n: number) => (
    <button key={text} type="button" className={`chip ${filter.status === status ? "on" : ""}`} aria-pressed={filter.status === status} onClick={() => choose("status", status)}>
      {text} <span className="n">{whole(n)}</span>
    </button>
  );
  return (
    <div className="chips" role="group" aria-label="Filters">
      {chip("", "All", apps.length)}
      {STATUSES.filter((s) => statuses.has(s) || filter.status === s).map((s) => chip(s, wordOf(s), statuses.get(s) ?? 0))}
      <Choice name="health" all="Health" value={filter.health} options={healths} />
      <Choice name="label" all="Label" value={filter.label} options={labels} />
      {filter.group !== "" && (
        <button type="button" className="chip on" onClick={() => choose("group", "")} aria-label={terms`Show all groups, not only ${filter.group}`}>
          {filter.group} <span className="n" aria-hidden="true">×</span>
        </button>
      )}
    </div>
  );
}

/* The search also finds hosts, because people paste host names from logs. */
function FoundHosts({ words }: { words: string[] }) {
  const { data } = useAnswer<NodeList>(words.length > 0 ? "/muster/nodes" : null);
  const found = (data?.nodes ?? []).filter((n) => words.every((w) => `${n.hostname} ${n.ip ?? ""} ${n.id}`.toLowerCase().includes(w)));
  if (words.length === 0 || found.length === 0) return null;
  return (
    <p className="found">
      Hosts:{" "}
      {found.slice(0, 8).map((n) => (
        <Link key={n.id} to={toNode(n.id)}>{n.hostname}</Link>
      ))}
      {found.length > 8 && ` and ${found.length - 8} more`}
    </p>
  );
}

function FoundDomains({ domains, words }: { domains: Domain[]; words: string[] }) {
  const found = domains.filter((domain) => words.some((word) => hasDomain([domain], word)));
  return found.length === 0 ? null : (
    <p className="found">
      Domains:{" "}
      {found.slice(0, 8).map(({ app, text }) => <Link key={`${app} ${text}`} to={toApp(app)}>{text}</Link>)}
      {found.length > 8 && ` and ${found.length - 8} more`}
    </p>
  );
}

function Table({ lines, sort, onFold }: { lines: Line[]; sort: string; onFold: (group: string) => void }) {
  const isNarrow = useMedia("(max-width: 760px)");
  const body = useRef<HTMLTableSectionElement>(null);
  const heights = useMemo(() => lines.map((line) => heightOf(line, isNarrow)), [lines, isNarrow]);
  const part = usePart(body, heights);
  return (
    <div className="card">
      <table className="apps" aria-rowcount={lines.length + 1} onKeyDown={onArrow}>
        <Heads sort={sort} onSort={(order) => choose("sort", order)} />
        <tbody ref={body}>
          {part.above > 0 && <tr className="spacer" aria-hidden="true" style={{ height: part.above }} />}
          {lines.slice(part.first, part.end).map((line, n) =>
            "app" in line ? (
              <AppLine key={line.app.id} line={line} index={part.first + n + 2} height={heights[part.first + n]} onLabel={chooseLabel} />
            ) : (
              <GroupLine key={`group ${line.group}`} line={line} index={part.first + n + 2} width={isNarrow ? 2 : 6} onFold={onFold} />
            ),
          )}
          {part.below > 0 && <tr className="spacer" aria-hidden="true" style={{ height: part.below }} />}
        </tbody>
      </table>
    </div>
  );
}

const example = () => `curl -H 'Content-Type: application/json' ${location.origin}${inRoot("/v2/apps")} -d '
{ "id": "clock", "cmd": "while sleep 1; do date; done", "cpus": 0.1, "mem": 32 }'`;

function NoApps() {
  return (
    <Empty title="No apps yet">
      <p>An app is a command or a container image that Muster keeps running on your hosts.</p>
      <For least="deployer">
        <p><Link className="button first" to="/create">Create app</Link></p>
        <p>Or deploy a Compose file from its directory:</p>
        <DeployCommands />
      </For>
      <For least="admin">
        <p>Or use the API:</p>
        <pre>{example()}</pre>
      </For>
    </Empty>
  );
}

export function Apps() {
  const { query } = usePlace();
  const key = query.toString();
  const filter = useMemo(() => filterOf(new URLSearchParams(key)), [key]);
  const { apps, error } = useAppsWithCertificates();
  const [closed, setClosed] = useState<ReadonlySet<string>>(new Set());
  const words = useMemo(() => wordsOf(filter.text), [filter.text]);
  const inGroup = useMemo(() => (apps ?? []).filter((app) => isListed(app) && (filter.group === "" || app.id.startsWith(`${filter.group}/`))), [apps, filter.group]);
  const domains = useDomains(words.length > 0);
  const shown = useMemo(() => inGroup.filter((app) => isShown(app, filter, words, domains.get(app.id))), [inGroup, filter, words, domains]);
  /* During a search, all groups are open, so that no match is hidden. */
  const lines = useMemo(() => linesOf(shown, filter.sort, words.length > 0 ? new Set() : closed), [shown, filter.sort, closed, words]);
  const fold = (group: string) =>
    setClosed((old) => {
      const next = new Set(old);
      return next.delete(group) ? next : next.add(group);
    });

  if (apps === undefined) {
    return error === undefined ? <Loading /> : <Notice tone="bad" title={term("Could not load the apps.")}><p>{error.message}</p></Notice>;
  }
  return (
    <>
      <div className="top">
        <div>
          <h1>{filter.group === "" ? term("Apps") : filter.group}</h1>
          {apps.length > 0 && <p>{sumUpApps(inGroup)} <Attention /></p>}
        </div>
        <span className="grow" />
        {filter.group !== "" && <Link className="button" to={toProject(filter.group)}>Open project</Link>}
        {filter.group !== "" && !speaksCompose() && <For least="deployer" group={filter.group}><GroupActions group={filter.group} apps={inGroup} /></For>}
        {apps.length > 0 && !speaksCompose() && <For least="deployer"><Link className="button first" to={filter.group === "" ? "/create" : `/create?id=${encodeURIComponent(`${filter.group}/`)}`}>Create app</Link></For>}
      </div>
      <Outages />
      <FailingCertificates />
      {apps.length > 0 && <Chips apps={inGroup} filter={filter} />}
      <FoundHosts words={words} />
      <FoundDomains domains={shown.flatMap((app) => domains.get(app.id) ?? [])} words={words} />
      {apps.length === 0 && <NoApps />}
      {apps.length > 0 && lines.length === 0 && (
        <Empty title={term("No app matches")}>
          <p>
            {filter.text === "" ? "Choose other filters, or" : `Nothing contains "${filter.text}". Try fewer words, or`}{" "}
            <Link to="/apps">{term("show all apps")}</Link>.
          </p>
        </Empty>
      )}
      {lines.length > 0 && <Table lines={lines} sort={filter.sort} onFold={fold} />}
      <p className="sr-only" role="status">{filter.text === "" ? "" : `${count(shown.length, term("app matches"), term("apps match"))}${shown.length > 0 ? `, such as ${nameOf(shown[0].id)}` : ""}`}</p>
    </>
  );
}
