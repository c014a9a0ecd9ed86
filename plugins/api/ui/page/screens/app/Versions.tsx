/* The versions of an app: what each has changed, whether its release succeeded, and buttons
 * to go back. */
import { type ReactNode, useEffect, useState } from "react";
import { inUrl, replaceApp } from "../../data/changes";
import { ask, Failed } from "../../data/http";
import type { SomeVersion } from "../../data/partial";
import type { AppPage, WayBack } from "../../data/types";
import { readWayBack, useVersions } from "../../data/versions";
import { ApplyNote } from "../../parts/applied";
import { Breakable, Fold, Status, type Tone } from "../../parts/basics";
import { Changes } from "../../parts/changes";
import { ChangeDialog } from "../../parts/dialog";
import { WithRuns } from "../../parts/jobs";
import { Evidence, FailedInstance } from "../../parts/releases";
import { splitsData, SplitWarning } from "../../parts/scaling";
import { term, terms } from "../../text/compose";
import { differences, secretsBack, versionText } from "../../text/differences";
import { exactMoment, moment, nameOf, sentence } from "../../text/format";
import { othersIn } from "../../text/sentences";
import { restored } from "../edit/members";

const FIRST_SHOWN = 5;

const RELEASES: Record<string, [Tone, string]> = {
  running: ["busy", "Deploying"],
  succeeded: ["good", "Succeeded"],
  failed: ["bad", "Failed"],
  cancelled: ["off", "Cancelled"],
};

const titleOf = (v: SomeVersion): string => (v.number === undefined ? `the version of ${moment(v.version)}` : `version ${v.number}`);

interface BackProps {
  app: AppPage;
  versions: SomeVersion[];
  to: SomeVersion;
  /* For a Compose service: the release that has the version, and what a return to it undoes. */
  release?: { number: number; undone: ReactNode };
  onClose: () => void;
}

export function GoBack({ app: atFirst, versions, to, release, onClose }: BackProps) {
  const title = release ? `release ${release.number}` : titleOf(to);
  /* The app as the dialog describes it. It does not follow the news, so that the user confirms
   * only what they have read. */
  const [app, setApp] = useState(atFirst);
  const [answer, setAnswer] = useState<{ back?: WayBack; error?: Error }>({});
  useEffect(() => void readWayBack(app, to).then((back) => setAnswer({ back }), (error: Error) => setAnswer({ error })), [app, to]);
  const kept = answer.back?.kept ?? [];
  const secrets = secretsBack(versions, app.version, to);
  const next = answer.back && restored(answer.back.definition, app.definition, secrets.length + kept.length > 0);
  const others = app.deployment ? othersIn(app.deployment, app.id) : "";
  const run = async (force: boolean) => {
    const now = (await (await ask(`/muster/apps${inUrl(app.id)}`)).json()) as AppPage;
    if (now.version !== app.version || (now.deployment && now.deployment.id !== app.deployment?.id)) {
      setAnswer({});
      setApp(now);
      throw new Failed(409, term("The app has changed since this dialog opened, so nothing was done. Review the changes, and confirm if you still want to roll back."));
    }
    /* A release that is stuck is the usual reason to go back, so the dialog does not ask twice. */
    await replaceApp(app.id, next ?? {}, force || Boolean(now.deployment), to.version);
  };
  return (
    <ChangeDialog title={`Roll back ${release ? `${nameOf(app.id)} ` : ""}to ${title}?`} verb="Roll back" isReady={next !== undefined} run={run} done={`${nameOf(app.id)} is rolling back to ${title}.`} onClose={onClose}>
      {to.release === "failed" && !release && <p className="problem">The release of this version failed.</p>}
      {app.deployment && <p>This stops the deployment that is running.</p>}
      {others !== "" && <p className="problem">{terms`That deployment also changes ${others}, which may be left partially updated. To roll back all of its apps, roll back the deployment instead.`}</p>}
      {answer.error && <p className="problem" role="alert">{answer.error.message}</p>}
      {next && splitsData(app.definition, next) && <SplitWarning ids={[app.id]} />}
      {release ? release.undone : next && <Changes changes={[...differences(app.definition, next), ...secrets]} />}
      {kept.length > 0 && <p>{terms`These settings are kept, because they were added manually or protect the app: ${kept.join(", ")}.`}</p>}
      {answer.back?.warnings.map((text) => <p key={text} className="problem">{text}</p>)}
      <ApplyNote id={app.id} />
    </ChangeDialog>
  );
}

export function VersionList({ app }: { app: AppPage }) {
  const { versions, rollback } = useVersions(app);
  const [isLong, setLong] = useState(false);
  const [back, setBack] = useState<SomeVersion | null>(null);
  /* The last good version is always shown, also after many failed ones. */
  const shown = versions.filter((v, n) => isLong || n < FIRST_SHOWN || (rollback !== undefined && v.number === rollback));
  return (
    <>
      <ol className="plain versions">
        {shown.map((v, n) => {
          const release = RELEASES[v.release ?? ""] as [Tone, string] | undefined;
          return (
            <li key={v.version}>
              <div className="over">
                <span className={n === 0 ? "name" : ""}>{v.number === undefined ? "Version" : `Version ${v.number}`}</span>
                {release && <Status tone={release[0]}>{release[1]}</Status>}
                <span className="grow" />
                {n === 0 ? <span className="muted">current</span> : (
                  <button type="button" className={v.release === "failed" ? "quiet faint" : "quiet"} disabled={app.may_change === false} aria-label={v.release === "failed" ? `Try again with ${titleOf(v)}` : `Roll back to ${titleOf(v)}`} onClick={() => setBack(v)}>{v.release === "failed" ? "Try again" : "Roll back"}</button>
                )}
              </div>
              <div className="why"><Breakable text={versionText(v, versions[versions.indexOf(v) + 1])} /></div>
              {v.traffic && <Evidence traffic={v.traffic} />}
              {v.failure && <Fold title="Why it failed"><p className="why"><WithRuns text={sentence(v.failure.reason)} /></p><FailedInstance failure={v.failure} /></Fold>}
              <div className="hint" title={exactMoment(v.version)}>{moment(v.version)}{v.author && `, by ${v.author}`}</div>
            </li>
          );
        })}
      </ol>
      {versions.length > shown.length && <button type="button" className="quiet" onClick={() => setLong(true)}>Show older</button>}
      {back !== null && <GoBack app={app} versions={versions} to={back} onClose={() => setBack(null)} />}
    </>
  );
}
