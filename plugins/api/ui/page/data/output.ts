/* Follows the output of a task: reads its last lines first, and then polls for new
 * output. */
import { type Source, type Stream, withoutTimes } from "../text/output";
import { withAutomaticRetry } from "../text/wording";
import { inUrl } from "./changes";
import { ask, Failed } from "./http";
import { inRoot } from "./root";

const FIRST_LINES = 500;
const LOOK_MS = 1_000;
/* Up to this many streams are each read every LOOK_MS. More streams share that rate. */
const BRISK_STREAMS = 6;

export interface Follower {
  /* How many streams the screen follows at this moment. */
  streams: () => number;
  /* `times` has the time of each line. It is missing if the agent is too old to know them. */
  onText: (text: string, times?: string[]) => void;
  /* The beginning of a longer output is not shown, or a part was deleted meanwhile. */
  onGap: () => void;
  onProblem: (error: Failed | null) => void;
}

/* Where the task of a job's run has run. With this, its agent finds the output even after the
 * leader and the agent have forgotten the task. */
export interface Origin {
  node: string;
  framework: string;
}

function urlOf(task: string, stream: Stream, rest: string, origin?: Origin): string {
  const path = `/muster/tasks${inUrl(`/${task}`)}/output?stream=${stream}&${rest}`;
  return origin === undefined ? path : `/muster/nodes/${encodeURIComponent(origin.node)}/agent${path}&framework=${encodeURIComponent(origin.framework)}`;
}

/* Follow until the returned function is called. */
export function follow({ task, stream }: Source, to: Follower, origin?: Origin): () => void {
  let isStopped = false;
  let timer = 0;
  let next: number | null = null;
  /* A character may be cut between two answers. The decoder keeps its first half. */
  const decoder = new TextDecoder();

  const look = async () => {
    const share = Math.max(1, to.streams() / BRISK_STREAMS);
    if (document.hidden && next !== null) {
      timer = window.setTimeout(() => void look(), LOOK_MS);
      return;
    }
    try {
      const answer = await ask(urlOf(task, stream, `times=true&${next === null ? `tail=${Math.round(FIRST_LINES / share)}` : `offset=${next}`}`, origin));
      const from = Number(answer.headers.get("Muster-Offset") ?? next ?? 0);
      const body = new Uint8Array(await answer.arrayBuffer());
      const { bytes, times } = answer.headers.has("Muster-Times") ? withoutTimes(body) : { bytes: body, times: undefined };
      if (isStopped) return;
      if (from > (next ?? 0)) {
        decoder.decode(); /* drops the first half of a character whose rest is in the gap */
        to.onGap();
      }
      next = from + bytes.byteLength;
      if (bytes.byteLength > 0) to.onText(decoder.decode(bytes, { stream: true }), times);
      to.onProblem(null);
    } catch (error) {
      if (isStopped) return;
      to.onProblem(error instanceof Failed ? new Failed(error.status, withAutomaticRetry(error.message)) : new Failed(0, String(error)));
    }
    timer = window.setTimeout(() => void look(), LOOK_MS * share);
  };
  void look();
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}

export async function lastLines(task: string, stream: Stream, lines: number): Promise<string> {
  return (await ask(urlOf(task, stream, `tail=${lines}`))).text();
}

export const outputUrl = (task: string, stream: Stream, origin?: Origin) => (origin === undefined ? downloadUrl(task, stream) : inRoot(urlOf(task, stream, "offset=0", origin)));

export const downloadUrl = (task: string, file: string) => inRoot(`/muster/tasks${inUrl(`/${task}`)}/file?path=${encodeURIComponent(file)}`);
