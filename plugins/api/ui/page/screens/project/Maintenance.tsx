/* Says that a project is in maintenance mode, and how to end that. */
import type { ProjectMaintenance } from "../../data/types";
import { Age, Notice } from "../../parts/basics";

export function MaintenanceNotice({ id, maintenance: { since, allowFrom } }: { id: string; maintenance: ProjectMaintenance }) {
  return (
    <Notice tone="busy" title={<>Maintenance mode was turned on <Age at={since} suffix=" ago" />.</>}>
      <p>The project&apos;s domains respond with 503{allowFrom.length > 0 && `, except to ${allowFrom.join(", ")}`}.</p>
      <p>To end it, run <code>muster compose -p {id.slice(1)} maintenance off</code>.</p>
    </Notice>
  );
}
