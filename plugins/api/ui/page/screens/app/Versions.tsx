/* Older versions of an app: how each version differs from the previous version, and
 * buttons to restore a version. */
import { useEffect, useState } from "react";
import { returnToVersion, type Target, versionsUrl, versionUrl } from "../../data/changes";
import { readOnce, useAnswer } from "../../data/store";
import type { AppPage, Definition } from "../../data/types";
import { ChangeDialog } from "../../parts/dialog";
import { type Difference, differences, inBrief } from "../../text/differences";
import { exactMoment, moment, nameOf } from "../../text/format";

const FIRST_SHOWN = 5;

function useDefinitions(app: Target, versions: string[]): Map<string, Definition> {
  const { id, containers } = app;
  const isPod = containers !== undefined;
  const [known, setKnown] = useState<Map<string, Definition>>(new Map());
  const wanted = versions.join(" ");
  useEffect(() => {
    let isGone = false;
    for (const version of wanted.split(" ").filter((v) => v !== "")) {
      readOnce<Definition>(versionUrl({ id, containers: isPod ? [] : undefined }, version)).then(
        (definition) => !isGone && setKnown((old) => new Map(old).set(version, definition)),
        () => undefined, /* the version is listed without a description */
      );
    }
    return () => {
      isGone = true;
    };
  }, [id, isPod, wanted]);
  return known;
}

export function Changes({ changes }: { changes: Difference[] }) {
  return changes.length === 0 ? (
    <p className="muted">Both versions are the same.</p>
  ) : (
    <dl className="changes">
      {changes.map((d) => (
        <div key={d.member}>
          <dt>{d.member}</dt>
          <dd><del>{d.before}</del> <ins>{d.after}</ins></dd>
        </div>
      ))}
    </dl>
  );
}

export function Versions({ app }: { app: AppPage }) {
  const { data } = useAnswer<{ versions: string[] } | string[]>(versionsUrl(app));
  const [isLong, setLong] = useState(false);
  const [back, setBack] = useState<string | null>(null);
  /* For a pod, the answer is a plain array and not an object. */
  const versions = Array.isArray(data) ? data : data?.versions ?? [];
  const shown = versions.slice(0, isLong ? 50 : FIRST_SHOWN);
  /* Load one more version than is shown, because each version is compared with its
   * predecessor. */
  const known = useDefinitions(app, versions.slice(0, shown.length + 1));
  const describe = (n: number): string => {
    const [after, before] = [known.get(versions[n]), known.get(versions[n + 1])];
    if (n === versions.length - 1) return "created";
    return after && before ? inBrief(differences(before, after)) || "restarted" : "";
  };
  const current = known.get(versions[0]);
  const older = back === null ? undefined : known.get(back);
  return (
    <section className="card pad">
      <h2>Versions</h2>
      <ol className="steps versions">
        {shown.map((version, n) => (
          <li key={version} className={n === 0 ? "now" : "done"}>
            <div className="over">
              <span className="grow" title={exactMoment(version)}>{moment(version)}</span>
              {n > 0 && <button type="button" className="quiet" disabled={app.may_change === false} aria-label={`Go back to the version of ${moment(version)}`} onClick={() => setBack(version)}>Go back</button>}
            </div>
            <div className="why">{describe(n)}</div>
          </li>
        ))}
      </ol>
      {versions.length > shown.length && !isLong && <button type="button" className="quiet" onClick={() => setLong(true)}>Show older ones</button>}
      {back !== null && (
        <ChangeDialog title={`Go back to ${moment(back)}?`} verb="Go back" run={(force) => returnToVersion(app, back, force)} done={`${nameOf(app.id)} goes back to its version of ${moment(back)}.`} onClose={() => setBack(null)}>
          {current && older && <Changes changes={differences(current, older)} />}
        </ChangeDialog>
      )}
    </section>
  );
}
