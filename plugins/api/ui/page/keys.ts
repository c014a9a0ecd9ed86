/* Keyboard shortcuts of the whole page. If Marathon's web UI has a shortcut for an
 * action, this page uses the same key. */
import { useEffect } from "react";
import { go } from "./router";

export const SHORTCUTS: [string, string][] = [
  ["/", "Search"],
  ["c", "Create an app"],
  ["e", "Edit the current app"],
  ["g a", "Go to apps"],
  ["g p", "Go to projects"],
  ["g j", "Go to jobs"],
  ["g d", "Go to deployments"],
  ["g s", "Go to secrets"],
  ["g c", "Go to cluster"],
  ["↑ ↓", "Move in the list of apps or jobs"],
  ["Ctrl Enter", "Submit a form"],
  ["Escape", "Close, or clear the search"],
  ["?", "Show this help"],
];

/* These open the editor of a JSON definition. */
export const FOR_APPS = ["c", "e"];

const PLACES: Record<string, string> = { a: "/apps", p: "/projects", j: "/jobs", d: "/deployments", s: "/secrets", c: "/cluster", f: "/frameworks" };
const SECOND_KEY_MS = 1_500;

function isTyping(event: KeyboardEvent): boolean {
  const at = event.target as HTMLElement;
  return at.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(at.tagName) || at.closest("dialog, .terminal") !== null;
}

export function useShortcuts(onHelp: () => void): void {
  useEffect(() => {
    let goUntil = 0;
    const actions: Record<string, () => void> = {
      "/": () => document.querySelector<HTMLElement>("#search")?.focus(),
      c: () => go("/create"),
      e: () => document.querySelector<HTMLElement>(".actions a")?.click(),
      "?": onHelp,
      g: () => {
        goUntil = Date.now() + SECOND_KEY_MS;
      },
    };
    const onKey = (event: KeyboardEvent) => {
      if (event.ctrlKey || event.metaKey || event.altKey || isTyping(event)) return;
      const place = Date.now() < goUntil ? PLACES[event.key] : undefined;
      goUntil = 0;
      const act = place === undefined ? actions[event.key] : () => go(place);
      if (act === undefined) return;
      event.preventDefault();
      act();
    };
    document.addEventListener("keydown", onKey);
    return () => document.removeEventListener("keydown", onKey);
  }, [onHelp]);
}
