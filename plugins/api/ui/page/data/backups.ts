/* Backups of volumes, and the targets that keep them. */
import { change } from "./changes";
import { readAgain } from "./feed";
import { ask } from "./http";
import { BACKUPS } from "./store";

export const TARGETS = `${BACKUPS}/targets`;
/* `id` is an app or a group. */
export const backupsUrl = (id: string): string => `${BACKUPS}?app=${encodeURIComponent(id)}`;

/* Only administrators get more than the name. */
export interface BackupTarget {
  name: string;
  url?: string;
  hostKey?: string;
  saved?: string;
  problem?: string;
}

interface Order {
  kind: "backup" | "verify" | "restore";
  app: string;
  /* Missing: the leader chooses. */
  instance?: string;
  backup?: string;
}

export const orderOperation = (order: Order) => change("POST", `${BACKUPS}/operations`, order);

/* The leader answers after it has tested the target. */
const TEST_MS = 180_000;

export const addTarget = (name: string, settings: object) =>
  ask(`${TARGETS}/${encodeURIComponent(name)}`, { method: "PUT", headers: { "Content-Type": "application/json" }, body: JSON.stringify(settings) }, TEST_MS).finally(readAgain);
