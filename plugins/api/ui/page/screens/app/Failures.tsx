/* The last failures of an app, each with the end of what the program wrote. */
import { useEffect, useState } from "react";
import { inUrl } from "../../data/changes";
import { lastLines } from "../../data/output";
import { useAnswer } from "../../data/store";
import type { AppPage, Failure } from "../../data/types";
import { Age } from "../../parts/basics";
import { LastLines } from "../../parts/lines";
import { Link, toTask } from "../../router";
import { term } from "../../text/compose";
import { sentence, shortTask } from "../../text/format";

const LINES = 15;
const STREAMS = ["stdout", "stderr"] as const;

/* Each stream has its own box, so that warnings in one cannot push the fatal line of the other out of sight. */
function Tail({ task }: { task: string }) {
  const [texts, setTexts] = useState<string[] | Error>();
  useEffect(() => {
    let isGone = false;
    const set = (value: string[] | Error) => !isGone && setTexts(value);
    Promise.all(STREAMS.map((stream) => lastLines(task, stream, LINES))).then(set, set);
    return () => {
      isGone = true;
    };
  }, [task]);
  if (texts === undefined) return null;
  if (texts instanceof Error) return <p className="why">Could not read the logs: {texts.message}</p>;
  if (texts.join("").trim() === "") return <p className="why">It wrote no logs.</p>;
  return <>{STREAMS.map((stream, n) => texts[n].trim() !== "" && <div key={stream}><p className="hint">{stream}</p><LastLines text={texts[n]} /></div>)}</>;
}

function One({ failure, times, isFirst }: { failure: Failure; times: number; isFirst: boolean }) {
  const [isOpen, setOpen] = useState(isFirst);
  return (
    <li>
      <button type="button" className="fold" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <span className="arrow" aria-hidden="true" />
        <span className="grow">{sentence(failure.message || term("The task exited, and no reason was reported."))}</span>
        <span className="muted">{times > 1 && `${times} times, last `}<Age at={failure.at} suffix=" ago" /></span>
      </button>
      {isOpen && (
        <>
          <p className="why"><Link className="mono" to={toTask(failure.task)}>{shortTask(failure.task)}</Link> on {failure.host ?? "an unknown host"}</p>
          <Tail task={failure.task} />
        </>
      )}
    </li>
  );
}

/* Why a service that its release has left unready has last failed. */
export function LastFailure({ id }: { id: string }) {
  const failure = useAnswer<AppPage>(`/muster/apps${inUrl(id)}`).data?.failures.find((one) => !one.outdated);
  return failure === undefined ? null : (
    <>
      <p className="why"><Link className="mono" to={toTask(failure.task)}>{shortTask(failure.task)}</Link>: {failure.message}, <Age at={failure.at} suffix=" ago" /></p>
      <Tail task={failure.task} />
    </>
  );
}

export function Failures({ failures, isOpen }: { failures: Failure[]; isOpen: boolean }) {
  /* Of the failures with the same message, only the newest is listed. */
  const alike = (failure: Failure) => failures.filter((other) => other.message === failure.message);
  return failures.length === 0 ? null : (
    <section className="card failures">
      <h2>Recent failures</h2>
      <ul>
        {failures.filter((failure) => alike(failure)[0] === failure).slice(0, 5).map((failure, n) => (
          <One key={failure.task} failure={failure} times={alike(failure).length} isFirst={isOpen && n === 0} />
        ))}
      </ul>
    </section>
  );
}
