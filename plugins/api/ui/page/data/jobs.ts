/* The addresses of jobs and their runs. */

export const JOBS = "/muster/jobs";
export const jobUrl = (id: string): string => `${JOBS}/${encodeURIComponent(id)}`;
export const runUrl = (job: string, run: string): string => `${jobUrl(job)}/runs/${encodeURIComponent(run)}`;
