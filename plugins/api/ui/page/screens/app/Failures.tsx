/* The last failures of an app, each with the end of what the program wrote. */
import { useEffect, useState } from "react";
import { lastLines } from "../../data/output";
import type { Failure } from "../../data/types";
import { Age } from "../../parts/basics";
import { LastLines } from "../../parts/lines";
import { Link, toTask } from "../../router";
import { sentence, shortTask } from "../../text/format";

const LINES = 15;

function Tail({ task }: { task: string }) {
  const [text, setText] = useState<string | null>(null);
  useEffect(() => {
    let isGone = false;
    const set = (value: string) => !isGone && setText(value);
    /* stderr usually explains a failure better than stdout. Show stdout only if stderr is
     * empty. */
    lastLines(task, "stderr", LINES)
      .then((errors) => (errors.trim() === "" ? lastLines(task, "stdout", LINES) : errors))
      .then((last) => set(last.trim() === "" ? "The task wrote no logs." : last), (e: Error) => set(`Could not read the logs: ${e.message}`));
    return () => {
      isGone = true;
    };
  }, [task]);
  return <LastLines text={text ?? ""} />;
}

function One({ failure, times, isFirst }: { failure: Failure; times: number; isFirst: boolean }) {
  const [isOpen, setOpen] = useState(isFirst);
  return (
    <li>
      <button type="button" className="fold" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <span className="arrow" aria-hidden="true" />
        <span className="grow">{sentence(failure.message || "The task exited, and no reason was reported.")}</span>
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
