/* Short messages at the bottom of the page, for example that a change has begun. */
import { useSyncExternalStore } from "react";
import { Link } from "../router";

interface Note {
  key: number;
  text: string;
  to?: string;
}

const SHOWN_MS = 6_000;
let notes: readonly Note[] = [];
let lastKey = 0;
const listeners = new Set<() => void>();

function change(next: readonly Note[]): void {
  notes = next;
  listeners.forEach((tell) => tell());
}

export function say(text: string, to?: string): void {
  const note = { key: ++lastKey, text, to };
  change([...notes.slice(-2), note]);
  setTimeout(() => change(notes.filter((n) => n !== note)), SHOWN_MS);
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

export function Toasts() {
  const shown = useSyncExternalStore(subscribe, () => notes);
  return (
    <div className="toasts" role="status">
      {shown.map((note) => (
        <p key={note.key}>
          {note.text} {note.to !== undefined && <Link to={note.to}>Show</Link>}
        </p>
      ))}
    </div>
  );
}
