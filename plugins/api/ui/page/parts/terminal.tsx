/* A shell in the container of a task. */
import { type ReactNode, useEffect, useRef, useState } from "react";
import { type Program, type ProgramEvents, runProgram } from "../data/exec";
import { inRoot } from "../data/root";
import type { OpenScreen } from "../terminal/screen";

/* Use bash if the container has it, because it is nicer to use. PROMPT_DIRTRIM shortens
 * the long path of a sandbox in the prompt of bash. */
const SHELL = ["sh", "-c", "export TERM=xterm-256color PROMPT_DIRTRIM=1; command -v bash >/dev/null 2>&1 && exec bash; exec sh"];
const FILE = "/ui/files/terminal.js";

function start(box: HTMLElement, task: string, openScreen: OpenScreen, ends: Pick<ProgramEvents, "onEnd" | "onWelcome">): () => void {
  const colours = getComputedStyle(box);
  const options = { fontSize: 13, cursorBlink: true, fontFamily: colours.fontFamily, theme: { background: colours.backgroundColor, foreground: colours.color } };
  const screen = openScreen(box, options, { onInput: (text) => program.write(text), onResize: (size) => program.resize(size.rows, size.cols) });
  const { terminal } = screen;
  const decoder = new TextDecoder();
  const program: Program = runProgram(task, SHELL, terminal.rows, terminal.cols, {
    onOutput: (bytes) => terminal.write(decoder.decode(bytes, { stream: true })),
    ...ends,
  });
  const sizes = new ResizeObserver(() => screen.fit());
  sizes.observe(box);
  terminal.focus();
  return () => {
    sizes.disconnect();
    program.stop();
    screen.close();
  };
}

/* `instead` replaces the button Reconnect, for a task that has ended. */
export function Shell({ task, isTall, tabs, instead }: { task: string; isTall: boolean; tabs: ReactNode; instead?: ReactNode }) {
  const box = useRef<HTMLDivElement>(null);
  const [ended, setEnded] = useState<string | null>(null);
  const [round, setRound] = useState(0);
  useEffect(() => {
    let stop: (() => void) | undefined;
    let isGone = false;
    setEnded(null);
    (import(inRoot(FILE)) as Promise<{ openScreen: OpenScreen }>).then(
      (xterm) => {
        if (!isGone && box.current !== null) stop = start(box.current, task, xterm.openScreen, { onEnd: setEnded, onWelcome: () => setRound((n) => n + 1) });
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
            {instead ?? <button type="button" className="quiet" onClick={() => setRound(round + 1)}>Reconnect</button>}
          </>
        )}
      </div>
      <div className={`log terminal ${isTall ? "tall" : ""}`}><div key={round} ref={box} className="screen" /></div>
    </div>
  );
}
