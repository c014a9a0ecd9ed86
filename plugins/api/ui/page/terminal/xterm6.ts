import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import type { OpenScreen } from "./screen";

/* xterm.js 6 has no canvas renderer. It writes <style> elements, which the Content-Security-Policy
 * ignores, so their rules are copied to a style sheet of the document. Returns the clean-up. */
function adoptStyles(box: HTMLElement): () => void {
  const page = document as Document & { adoptedStyleSheets: CSSStyleSheet[] };
  const sheet = new CSSStyleSheet();
  const elements = Array.from(box.querySelectorAll("style"));
  const copy = () => sheet.replaceSync(elements.map((element) => element.textContent).join("\n"));
  const observer = new MutationObserver(copy);
  elements.forEach((element) => observer.observe(element, { childList: true, characterData: true, subtree: true }));
  copy();
  page.adoptedStyleSheets = [...page.adoptedStyleSheets, sheet];
  return () => {
    observer.disconnect();
    page.adoptedStyleSheets = page.adoptedStyleSheets.filter((other) => other !== sheet);
  };
}

export const openScreen: OpenScreen = (box, options, events) => {
  const terminal = new Terminal(options);
  const size = new FitAddon();
  terminal.loadAddon(size);
  terminal.open(box);
  const dropStyles = adoptStyles(box);
  size.fit();
  terminal.onData(events.onInput);
  terminal.onResize(events.onResize);
  const close = () => {
    dropStyles();
    terminal.dispose();
  };
  return { terminal, fit: () => size.fit(), close };
};
