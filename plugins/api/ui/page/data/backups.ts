/* Backups of volumes, and the targets that keep them. */
import { change } from "./changes";
import { readAgain } from "./feed";
import { ask } from "./http";
import { BACKUPS } from "./store";
import type { BackupOrder } from "./types";

export const TARGETS = `${BACKUPS}/targets`;
/* `id` is an app or a group. */
export const backupsUrl = (id: string): string => `${BACKUPS}?app=${encodeURIComponent(id)}`;

export const orderOperation = (order: BackupOrder) => change("POST", `${BACKUPS}/operations`, order);

/* The leader answers after it has tested the target. */
const TEST_MS = 180_000;

export const addTarget = (name: string, settings: object) =>
  ask(`${TARGETS}/${encodeURIComponent(name)}`, { method: "PUT", headers: { "Content-Type": "application/json" }, body: JSON.stringify(settings) }, TEST_MS).finally(readAgain);
