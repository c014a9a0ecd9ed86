/* The whole definition of an app, as text or as JSON. */
import { useState } from "react";
import type { AppPage } from "../../data/types";
import { Breakable } from "../../parts/basics";
import { Dialog } from "../../parts/dialog";
import { Link } from "../../router";
import { factsOf } from "../../text/definition";
import { nameOf } from "../../text/format";
import { editable } from "../edit/members";

const IN_WORDS = ["Instances", "Ports", "Exposed", "Health checks", "Volumes", "During an update", "Releases"];

/* A line must not break between a number and its unit. */
const withUnits = (line: string) => line.replace(/(\d) (s\b|%|MB|CPU)/g, "$1\u00a0$2");

export function Facts({ app }: { app: AppPage }) {
  const [isJson, setJson] = useState(false);
  const labels = Object.entries(app.labels ?? {}).map(([key, value]) => (value === "" ? key : `${key}: ${value}`));
  return (
    <section className="card pad definition">
      <div className="over">
        <h2 className="grow">Definition</h2>
        <button type="button" className="quiet" onClick={() => setJson(true)}>Show JSON</button>
      </div>
      <dl className="facts">
        {factsOf(app.definition).map(([title, lines]) => (
          <div key={title}>
            <dt>{title}</dt>
            {lines.map((line, n) => <dd key={n} className={IN_WORDS.includes(title) ? "" : "mono"}><Breakable text={IN_WORDS.includes(title) ? withUnits(line) : line} /></dd>)}
          </div>
        ))}
        {labels.length > 0 && (
          <div>
            <dt>Labels</dt>
            <dd>{labels.map((text) => <Link key={text} className="label" to={`/apps?label=${encodeURIComponent(text)}`}>{text}</Link>)}</dd>
          </div>
        )}
      </dl>
      {isJson && (
        <Dialog title={`The definition of ${nameOf(app.id)}`} onClose={() => setJson(false)}>
          <pre tabIndex={0}>{JSON.stringify(editable(app.definition), null, 2)}</pre>
          <div className="buttons"><button type="button" className="first" onClick={() => setJson(false)}>Close</button></div>
        </Dialog>
      )}
    </section>
  );
}
