/* The whole definition of an app. */
import type { AppPage } from "../../data/types";
import { DefinitionCard } from "../../parts/definition";
import { Link } from "../../router";
import { factsOf } from "../../text/definition";
import { nameOf } from "../../text/format";
import { editable } from "../edit/members";

export function Facts({ app }: { app: AppPage }) {
  const labels = Object.entries(app.labels ?? {}).map(([key, value]) => (value === "" ? key : `${key}: ${value}`));
  return (
    <DefinitionCard key={app.id} name={nameOf(app.id)} factsOf={factsOf} json={editable(app.definition)}>
      {labels.length > 0 && (
        <div>
          <dt>Labels</dt>
          <dd>{labels.map((text) => <Link key={text} className="label" to={`/apps?label=${encodeURIComponent(text)}`}>{text}</Link>)}</dd>
        </div>
      )}
    </DefinitionCard>
  );
}
