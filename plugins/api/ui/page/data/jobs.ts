/* The answers of /muster/jobs, as far as the page reads them. */
import type { Definition } from "./types";

export const JOBS = "/muster/jobs";
export const jobUrl = (id: string): string => `${JOBS}/${encodeURIComponent(id)}`;
export const runUrl = (job: string, run: string): string => `${jobUrl(job)}/runs/${encodeURIComponent(run)}`;

export interface Schedule {
  cron: string;
  timezone: string;
  enabled: boolean;
  concurrencyPolicy?: string;
  startingDeadlineSeconds?: number;
}

export interface BriefRun {
  status: "STARTING" | "ACTIVE" | "SUCCESS" | "FAILED" | "MISSED";
  createdAt?: string | null;
  finishedAt?: string | null;
  reason?: string | null;
  stoppedByUser?: boolean;
  waitsFor?: string | null;
  waitKind?: "start" | "stop" | "other";
}

/* A row of JOBS?brief=true. */
export interface BriefJob {
  id: string;
  once?: boolean;
  schedule?: Schedule;
  dependencyCount?: number;
  nextAt?: string;
  waitsFor?: string | null;
  waitKind?: "schedule" | "other";
  activeRun?: BriefRun;
  lastRun?: BriefRun | null;
}

export interface Attempt {
  id: string;
  agentId: string | null;
  host: string | null;
  /* "TASK_RUNNING" and so on */
  state: string;
  startedAt: string | null;
  exitStatus: number | null;
  message: string | null;
}

export interface Run extends BriefRun {
  id: string;
  frameworkId: string | null;
  cause: string;
  dueAt: string | null;
  missedCount: number;
  exitStatus: number | null;
  attempts: number;
  /* The last attempts. The newest is at the end. */
  tasks: Attempt[];
}

export interface JobPage {
  id: string;
  definition: Definition & { description?: string; labels?: Record<string, string>; dependencies?: { id: string }[]; schedules?: Schedule[]; run: Definition & { like?: string } };
  once: boolean;
  /* With the offset of the job's zone. */
  next: string[];
  notes: string[];
  warnings: string[];
  waitsFor: string | null;
  activeRuns: Run[];
  lastRun: Run | null;
  successCount: number;
  failureCount: number;
  missedCount: number;
  lastSuccessAt: string | null;
  mayChange?: boolean;
}
