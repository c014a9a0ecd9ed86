import type { ReactNode } from "react";
import { type Role, useRole } from "../data/people";

/* Hides its children from people whose role does not allow them. */
export function For({ least, group, otherwise, children }: { least: Role; group?: string; otherwise?: ReactNode; children: ReactNode }) {
  return <>{useRole(least, group) ? children : otherwise}</>;
}
