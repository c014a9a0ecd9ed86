/* What the page needs of xterm.js. Each Debian release has another version, so
 * build-page.sh bundles xterm3.ts, xterm5.ts or xterm6.ts. The bundle is a separate file that is
 * loaded on demand, because most visits never need it. */
import type { Options } from "xterm";

export interface Screen {
  readonly terminal: { readonly cols: number; readonly rows: number; write(text: string): void; focus(): void };
  /* Give the terminal the size of its box. */
  fit(): void;
  close(): void;
}

export interface ScreenEvents {
  onInput: (text: string) => void;
  onResize: (size: { cols: number; rows: number }) => void;
}

export type OpenScreen = (box: HTMLElement, options: Options, events: ScreenEvents) => Screen;
