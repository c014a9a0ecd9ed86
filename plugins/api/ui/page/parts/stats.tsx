/* The graphs of an app or a host. Their range is part of the page's address. */
import { type ComponentProps, useContext, useMemo } from "react";
import { statsUrl, type Subject } from "../data/history";
import { useAnswer, useKeptAnswer } from "../data/store";
import type { Release, Stats } from "../data/types";
import { useVersions } from "../data/versions";
import { go, usePlace } from "../router";
import { composeName, titleOf } from "../text/compose";
import { count, size, whole } from "../text/format";
import { type Curve, dayAndClock, fromFirstData, type Mark, rate } from "../text/graphs";
import { releaseCreating } from "../text/projects";
import { Fold } from "./basics";
import { Graph } from "./graph";
import { ShownProject } from "./names";

const RANGES: [key: string, words: string, hours: number][] = [["1h", "1 hour", 1], ["6h", "6 hours", 6], ["1d", "1 day", 24], ["7d", "7 days", 168], ["30d", "30 days", 720]];

function graphsOf({ from_ms, step_ms, series, totals }: Stats, releases: Mark[]) {
  const times = series.cpus.map((_, n) => from_ms + n * step_ms);
  const counted = (title: string, name: keyof Stats["totals"], tone?: Curve["tone"]) => ({
    title, unit: "/s", curve: { times, releases, tone, values: series[name], text: rate },
    summary: `${whole(totals[name])} total${name === "requests" || totals[name] === 0 ? "" : `, ${rate((100 * totals[name]) / totals.requests)} %`}`,
  });
  const used = (title: string, values: Curve["values"], text: Curve["text"], unit: string) => ({
    title, unit, curve: { times, releases, values, text, isSize: text === size },
    summary: `peak ${text(Math.max(...values.map((v) => v ?? 0)))}${unit}`,
  });
  return [
    totals.requests > 0 ? [counted("Requests", "requests"), counted("Errors", "errors", "bad"), counted("Slow responses", "slow", "busy")] : [],
    [used("CPU", series.cpus, rate, " cores"), used("Memory", series.mem.map((mib) => (mib === null ? null : mib * 2 ** 20)), size, "")],
  ].map((row: ComponentProps<typeof Graph>[]) => row.filter(({ curve }) => curve.values.some((v) => v !== null)));
}

/* A Compose service has the numbers of its project's releases. */
function useMarks(marked: Release[], app?: string): Mark[] {
  const releases = useContext(ShownProject)?.releases;
  const { versions } = useVersions(releases && app !== undefined ? { id: app } : null);
  /* The graphs are drawn again for each new array, so this is compared as text. */
  const numbers = releases && JSON.stringify(marked.map((one) => releaseCreating(releases, one.app, versions.find((v) => v.number === one.number)?.version)?.number ?? 0));
  return useMemo(() => {
    if (numbers === undefined) return marked.map((one) => ({ ...one, label: `v${one.number}`, name: composeName(one.app) === undefined ? `${one.app}, version ${one.number}` : `a release of ${titleOf(one.app)}` }));
    return (JSON.parse(numbers) as number[]).flatMap((number, n) => (number === 0 ? [] : [{ ...marked[n], label: `r${number}`, name: `release ${number}` }]));
  }, [marked, numbers]);
}

function Measured({ stats, app }: { stats: Stats; app?: string }) {
  const marks = useMarks(stats.releases, app);
  const rows = useMemo(() => graphsOf(fromFirstData(stats), marks), [stats, marks]);
  if (rows.flat().length === 0) return <p className="muted">No data for this time range.</p>;
  return (
    <>
      {rows.map((row, n) => <div key={n} className="graphs">{row.map((graph) => <Graph key={graph.title} {...graph} />)}</div>)}
      <p className="hint">{rows[0].length > 0 ? "Request graphs show requests per second." : "No requests have passed through Muster's proxies."} Shaded areas have no data.</p>
      {marks.length > 0 && (
        <Fold title={`Dashed lines mark ${count(marks.length, "release")}`}>
          <ul className="why">
            {marks.map((r, n) => <li key={n}>{dayAndClock(r.at_ms)}: {r.name}{r.user && `, by ${r.user}`}{r.failed && ", failed"}</li>)}
          </ul>
        </Fold>
      )}
    </>
  );
}

export function StatsCard({ of }: { of: Subject }) {
  const { path, query } = usePlace();
  const [chosen, , hours] = RANGES.find(([key]) => key === query.get("range")) ?? RANGES[0];
  const { data, error } = useKeptAnswer<Stats>(statsUrl(of, hours * 3_600_000));
  /* If the data fills only the end of a long range, a shorter range has the same data in finer steps. */
  const since = data && fromFirstData(data).from_ms;
  const shorter = RANGES.find(([, , other]) => other < hours && since !== undefined && Date.now() - since <= other * 3_600_000);
  const finer = useAnswer<Stats>(shorter ? statsUrl(of, shorter[2] * 3_600_000) : null).data;
  if (error?.status === 404) return <p className="hint">There are no graphs, because the leading master lacks the extension <code>history</code>.</p>;
  return (
    <section className="card pad stats">
      <div className="over">
        <h2>Graphs</h2>
        <div role="group" aria-label="Range">
          {RANGES.map(([key, words]) => (
            <button key={key} type="button" className={key === chosen ? "chip on" : "chip"} aria-label={`${key}: ${words}`} aria-pressed={key === chosen} onClick={() => go(`${encodeURI(path)}?range=${key}`, true)}>{key}</button>
          ))}
        </div>
      </div>
      {error ? <p className="muted">{error.message}</p> : data && <Measured stats={finer ?? data} app={of.app} />}
    </section>
  );
}
