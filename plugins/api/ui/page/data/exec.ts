/* Runs a program in the container of a task. The frames are those of
 * /muster/tasks/{task}/exec: 1 byte type, 4 bytes length, the data. */

import { openSocket } from "./sockets";

enum Frame {
  Input = 0,
  Output = 1,
  Errors = 2,
  Size = 3,
  End = 5,
}

const HEAD = 5;
/* The maximum number of data bytes in a frame. The agent kills the program if a frame is
 * longer (MST_FRAME_MAX in plugins/api/muster/agent/exec_frames.h). */
const DATA_MAX = 65_536;

export interface ProgramEvents {
  onOutput: (bytes: Uint8Array) => void;
  /* The last event. `why` is a sentence that explains the end. */
  onEnd: (why: string) => void;
  /* Called instead of onEnd if the user had to sign in first. The program was not
   * started, and the caller can try again now. */
  onWelcome: () => void;
}

export interface Program {
  write: (text: string) => void;
  resize: (rows: number, columns: number) => void;
  stop: () => void;
}

function frame(type: Frame, data: Uint8Array): Uint8Array {
  const out = new Uint8Array(HEAD + data.length);
  out[0] = type;
  new DataView(out.buffer).setUint32(1, data.length);
  out.set(data, HEAD);
  return out;
}

/* Collects bytes and calls each() for every complete frame. */
function reader(each: (type: Frame, data: Uint8Array) => void): (bytes: Uint8Array) => void {
  let rest = new Uint8Array(0);
  return (bytes) => {
    const all = new Uint8Array(rest.length + bytes.length);
    all.set(rest);
    all.set(bytes, rest.length);
    let at = 0;
    while (all.length - at >= HEAD) {
      const length = new DataView(all.buffer, at).getUint32(1);
      if (all.length - at - HEAD < length) break;
      each(all[at], all.subarray(at + HEAD, at + HEAD + length));
      at += HEAD + length;
    }
    rest = all.slice(at);
  };
}

function sayEnd(text: string): string {
  const end = JSON.parse(text) as { status: number; message?: string };
  return end.message || `The process exited with status ${end.status}.`;
}

export function runProgram(task: string, args: string[], rows: number, columns: number, events: ProgramEvents): Program {
  const query = new URLSearchParams([...args.map((arg) => ["arg", arg]), ["tty", "true"], ["stdin", "true"], ["rows", String(rows)], ["columns", String(columns)]]);
  let hasEnded = false;
  const end = (why: string) => {
    if (!hasEnded) events.onEnd(why);
    hasEnded = true;
  };
  const read = reader((type, data) => {
    if (type === Frame.Output || type === Frame.Errors) events.onOutput(data);
    else if (type === Frame.End) end(sayEnd(new TextDecoder().decode(data)));
  });
  /* Frames that wait for the socket to open, because users begin to type before that. */
  let early: Uint8Array[] = [];
  const socket = openSocket(`/ui/exec/${encodeURIComponent(task)}?${query.toString()}`, {
    onMessage: (message) => read(new Uint8Array(message.data as ArrayBuffer)),
    onOpen: () => {
      early.forEach((one) => socket.send(one));
      early = [];
    },
    onClose: ({ reason, refusal, isWelcomeNow }) => {
      if (isWelcomeNow && !hasEnded) events.onWelcome();
      else end(refusal ?? (reason || "The connection to the process was closed."));
    },
  });
  socket.binaryType = "arraybuffer";
  const send = (type: Frame, data: Uint8Array) => {
    if (socket.readyState === WebSocket.CONNECTING) early.push(frame(type, data));
    else if (socket.readyState === WebSocket.OPEN) socket.send(frame(type, data));
  };
  return {
    write: (text) => {
      const bytes = new TextEncoder().encode(text);
      /* An empty text sends nothing, because an empty frame would end the input. */
      for (let at = 0; at < bytes.length; at += DATA_MAX) send(Frame.Input, bytes.subarray(at, at + DATA_MAX));
    },
    resize: (r, c) => send(Frame.Size, new Uint8Array([r >> 8, r & 255, c >> 8, c & 255])),
    stop: () => {
      hasEnded = true;
      socket.close();
    },
  };
}
