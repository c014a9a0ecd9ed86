/* The advice of `muster status`: risks that are no problem yet. */
import { NETWORK, useAnswer } from "../data/store";
import type { NetworkAdvice, Status } from "../data/types";
import { sentence } from "../text/format";
import { Card } from "./basics";
import { Named } from "./names";

export function Advice({ status }: { status?: Status }) {
  const network = useAnswer<NetworkAdvice>(`${NETWORK}?view=advice`).data;
  const advice = [...(status?.advice ?? []), ...(network?.advice ?? [])];
  return advice.length === 0 ? null : (
    <Card title="Advice" className="advice">
      <ul className="items">{advice.map((text) => <li key={text}><Named text={sentence(text)} /></li>)}</ul>
    </Card>
  );
}
