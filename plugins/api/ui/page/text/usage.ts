/* Measured usage as text. A missing measurement is unknown, and never zero. */
import { number, size, sizeOf } from "./format";

export function bytesUsage(used?: number, limit?: number): string {
  if (used === undefined) return "unknown";
  return limit === undefined ? size(used) : sizeOf(used, limit);
}

export function cpuUsage(used?: number, limit?: number): string {
  if (used === undefined) return "unknown";
  return limit === undefined ? number(used) : `${number(used)} of ${number(limit)}`;
}
