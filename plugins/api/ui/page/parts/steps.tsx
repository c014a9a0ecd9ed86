/* The steps of a deployment: done, running, and still to come. */
import type { ReactNode } from "react";
import type { SomeDeployment } from "../data/partial";
import { sentence } from "../text/format";
import { stepsOf, whyText } from "../text/sentences";
import { WithRuns } from "./jobs";

interface Props {
  deployment: SomeDeployment;
  /* More about the running step. */
  children?: ReactNode;
}

export function Steps({ deployment, children }: Props) {
  const steps = stepsOf(deployment);
  const now = deployment.step === 0 ? 0 : steps.find((s) => s.number >= deployment.step)?.number ?? deployment.step;
  const stateOf = (step: number) => (step < now ? "done" : step === now ? "now" : "");
  return (
    <ol className="steps">
      {steps.map(({ number, text }) => (
        <li key={number} className={stateOf(number)} aria-current={number === now ? "step" : undefined}>
          {text}
          {number === now && deployment.why && <div className="why"><WithRuns text={sentence(whyText(deployment))} /></div>}
          {number === now && children}
        </li>
      ))}
    </ol>
  );
}
