/* The parts of xterm.js that the page uses. Debian 12's package has no types, and the files
 * of all versions are checked on every system. */
declare module "xterm" {
  export interface Options {
    cols?: number;
    rows?: number;
    cursorBlink?: boolean;
    fontFamily?: string;
    fontSize?: number;
    theme?: { background?: string; foreground?: string };
  }
  export class Terminal {
    constructor(options: Options);
    readonly cols: number;
    readonly rows: number;
    open(parent: HTMLElement): void;
    write(text: string): void;
    focus(): void;
    /* Only version 3 has these. */
    destroy(): void;
    on(event: "data", listener: (text: string) => void): void;
    on(event: "resize", listener: (size: { cols: number; rows: number }) => void): void;
    /* Later versions have these. */
    dispose(): void;
    loadAddon(addon: object): void;
    onData(listener: (text: string) => void): void;
    onResize(listener: (size: { cols: number; rows: number }) => void): void;
  }
}

declare module "xterm-addon-canvas" {
  export class CanvasAddon {
    dispose(): void;
  }
}

declare module "xterm-addon-fit" {
  export class FitAddon {
    fit(): void;
  }
}

declare module "@xterm/xterm" {
  export { Terminal } from "xterm";
}

declare module "@xterm/addon-fit" {
  export { FitAddon } from "xterm-addon-fit";
}

declare module "xterm/lib/addons/fit/fit" {
  import type { Terminal } from "xterm";
  export function fit(terminal: Terminal): void;
}
