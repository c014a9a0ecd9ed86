/* Backups of volumes, and the targets that keep them. */
import { nameOf } from "../text/format";
import { change } from "./changes";
import { readAgain } from "./feed";
import { ask } from "./http";
import { BACKUPS } from "./store";
import type { BackupOrder, SavedInstance } from "./types";

export const TARGETS = `${BACKUPS}/targets`;

/* A service, or the volumes of an app that only owns volumes. */
export const savedName = ({ app, names = [], onlyVolumes }: Pick<SavedInstance, "app" | "names" | "onlyVolumes">): string => (onlyVolumes && names.length > 0 ? names.join(", ") : nameOf(app));

/* `id` is an app or a group. */
export const backupsUrl = (id: string): string => `${BACKUPS}?app=${encodeURIComponent(id)}`;

export const orderOperation = (order: BackupOrder) => change("POST", `${BACKUPS}/operations`, order);

/* The leader answers after it has tested the target. */
const TEST_MS = 180_000;

export const addTarget = (name: string, settings: object) =>
  ask(`${TARGETS}/${encodeURIComponent(name)}`, { method: "PUT", headers: { "Content-Type": "application/json" }, body: JSON.stringify(settings) }, TEST_MS).finally(readAgain);
