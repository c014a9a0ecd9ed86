/* Objects of types.ts that the page puts together from other answers. */
import type { AppRow, Deployment, ProjectRow, TaskRow, Version, VersionList } from "./types";

type AtLeast<T, Names extends keyof T> = Partial<T> & Pick<T, Names>;

export type SomeTask = AtLeast<TaskRow, "id" | "state">;
export type SomeProject = AtLeast<ProjectRow, "id" | "state">;
export type SomeVersion = AtLeast<Version, "version">;
export type SomeVersions = Omit<VersionList, "versions"> & { versions: SomeVersion[] };
/* Marathon's API has other words for the actions. */
export type SomeDeployment = AtLeast<Omit<Deployment, "steps">, "id" | "step"> & { steps: { actions: { action: string; app: string }[] }[] };
export type SomeWait = Pick<AppRow, "why" | "wait_kind" | "wait_app" | "why_lead">;
