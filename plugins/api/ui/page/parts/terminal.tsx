/* A shell in the container of a task. */
import { type ReactNode, useEffect, useRef, useState } from "react";
import { type Program, type ProgramEvents, runProgram } from "../data/exec";
import { inRoot } from "../data/root";
import type * as Xterm from "../terminal/main";

/* Use bash if the container has it, because it is nicer to use. PROMPT_DIRTRIM shortens
 * the long path of a sandbox in the prompt of bash. */
const SHELL = ["sh", "-c", "export TERM=xterm-256color PROMPT_DIRTRIM=1; command -v bash >/dev/null 2>&1 && exec bash; exec sh"];
const FILE = "/ui/files/terminal.js";

function start(box: HTMLElement, task: string, { Terminal, fit }: typeof Xterm, ends: Pick<ProgramEvents, "onEnd" | "onWelcome">): () => void {
  const colours = getComputedStyle(box);
  const terminal = new Terminal({ fontSize: 13, cursorBlink: true, fontFamily: colours.fontFamily, theme: { background: colours.backgroundColor, foreground: colours.color } });
  terminal.open(box);
  fit(terminal);
  const decoder = new TextDecoder();
  const program: Program = runProgram(task, SHELL, terminal.rows, terminal.cols, {
    onOutput: (bytes) => terminal.write(decoder.decode(bytes, { stream: true })),
    ...ends,
  });
  terminal.on("data", program.write);
  terminal.on("resize", (size) => program.resize(size.rows, size.cols));
  const sizes = new ResizeObserver(() => fit(terminal));
  sizes.observe(box);
  terminal.focus();
  return () => {
    sizes.disconnect();
    program.stop();
    terminal.destroy();
  };
}

export function Shell({ task, isTall, tabs }: { task: string; isTall: boolean; tabs: ReactNode }) {
  const box = useRef<HTMLDivElement>(null);
  const [ended, setEnded] = useState<string | null>(null);
  const [round, setRound] = useState(0);
  useEffect(() => {
    let stop: (() => void) | undefined;
    let isGone = false;
    setEnded(null);
    (import(inRoot(FILE)) as Promise<typeof Xterm>).then(
      (xterm) => {
        if (!isGone && box.current !== null) stop = start(box.current, task, xterm, { onEnd: setEnded, onWelcome: () => setRound((n) => n + 1) });
      },
      () => setEnded("The terminal could not be loaded."),
    );
    return () => {
      isGone = true;
      stop?.();
    };
  }, [task, round]);
  return (
    <div className="card output">
      <div className="tabs">
        {tabs}
        <span className="grow" />
        {ended !== null && (
          <>
            <span className="muted" role="status">{ended}</span>
            <button type="button" className="quiet" onClick={() => setRound(round + 1)}>Open again</button>
          </>
        )}
      </div>
      <div className={`log terminal ${isTall ? "tall" : ""}`}><div key={round} ref={box} className="screen" /></div>
    </div>
  );
}
