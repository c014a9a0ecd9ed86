/* The card with the whole definition of an app or a job, as text or as JSON. */
import { type ReactNode, useState } from "react";
import type { Fact } from "../text/definition";
import { hasValues, withoutValues } from "../text/values";
import { Breakable } from "./basics";
import { Dialog } from "./dialog";
import { ShowValues } from "./values";

const IN_WORDS = ["Instances", "Limits", "Ports", "Exposed", "Health checks", "Volumes", "Backup", "Upgrade strategy", "Releases", "Resources", "Time limit", "On failure"];

/* A line must not break between a number and its unit. */
const withUnits = (line: string) => line.replace(/(\d) (s\b|%|MB|CPU)/g, "$1\u00a0$2");

/* The children are further facts. */
export function DefinitionCard<T>({ name, factsOf, json, children }: { name: string; factsOf: (json: T) => Fact[]; json: T; children: ReactNode }) {
  const [isJson, setJson] = useState(false);
  const [isShown, setShown] = useState(false);
  const visible = isShown ? json : withoutValues(json);
  const button = hasValues(json) && <ShowValues isShown={isShown} onChange={setShown} />;
  return (
    <section className="card pad definition">
      <div className="over">
        <h2 className="grow">Definition</h2>
        {button}
        <button type="button" className="quiet" onClick={() => setJson(true)}>Show JSON</button>
      </div>
      <dl className="facts">
        {factsOf(visible).map(([title, lines]) => (
          <div key={title}>
            <dt>{title}</dt>
            {lines.map((line, n) => <dd key={n} className={IN_WORDS.includes(title) ? "" : "mono"}><Breakable text={IN_WORDS.includes(title) ? withUnits(line) : line} /></dd>)}
          </div>
        ))}
        {children}
      </dl>
      {isJson && (
        <Dialog title={`Definition of ${name}`} onClose={() => setJson(false)}>
          <pre tabIndex={0}>{JSON.stringify(visible, null, 2)}</pre>
          <div className="buttons">{button}<button type="button" className="first" onClick={() => setJson(false)}>Close</button></div>
        </Dialog>
      )}
    </section>
  );
}
