/* Dialogs that ask for confirmation before a change. The browser's own dialog keeps the
 * focus inside and closes with Escape. */
import { type FormEvent, type ReactNode, useLayoutEffect, useRef, useState } from "react";
import { Failed } from "../data/http";
import { sentence } from "../text/format";
import { say } from "./toast";

interface DialogProps {
  title: string;
  onClose: () => void;
  children: ReactNode;
}

export function Dialog({ title, onClose, children }: DialogProps) {
  const ref = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  /* A click whose target is the dialog element itself has hit the dimmed backdrop, so it
   * closes the dialog. */
  return (
    <dialog ref={ref} aria-label={title} onCancel={(e) => { e.preventDefault(); onClose(); }} onClick={(e) => e.target === ref.current && onClose()}>
      <div className="dialog">
        <h2>{title}</h2>
        {children}
      </div>
    </dialog>
  );
}

/* The field of a dialog whose change cannot be undone. */
export function TypeToConfirm({ name, typed, onChange }: { name: string; typed: string; onChange: (text: string) => void }) {
  return (
    <label className="field">
      <span>Type <b>{name}</b> to confirm</span>
      <input type="text" autoFocus autoComplete="off" spellCheck={false} value={typed} onChange={(e) => onChange(e.target.value)} />
    </label>
  );
}

interface ChangeProps {
  title: string;
  /* The label of the button, such as "Restart". */
  verb: string;
  isGrave?: boolean;
  /* Whether the change can be made, for example after the right name is typed. */
  isReady?: boolean;
  run: (force: boolean) => Promise<unknown>;
  /* The notice after the change has begun. */
  done: string;
  doneLink?: string;
  onDone?: () => void;
  onClose: () => void;
  children?: ReactNode;
}

/* Ask, make the change, and show its error. If another deployment locks the app, offer to
 * stop that deployment first. */
export function ChangeDialog(p: ChangeProps) {
  const [error, setError] = useState<Failed | null>(null);
  const [isBusy, setBusy] = useState(false);
  const isLocked = error?.status === 409 && error.deployments.length > 0;
  const submit = async (event: FormEvent) => {
    event.preventDefault();
    if (isBusy || p.isReady === false) return;
    setBusy(true);
    try {
      await p.run(isLocked);
      say(p.done, p.doneLink);
      p.onClose();
      p.onDone?.();
    } catch (e) {
      setError(e instanceof Failed ? e : new Failed(0, String(e)));
      setBusy(false);
    }
  };
  return (
    <Dialog title={p.title} onClose={p.onClose}>
      <form onSubmit={(event) => void submit(event)}>
        {p.children}
        {isLocked && (
          <p className="problem" role="alert">
            Another deployment is changing this app. You can wait until it is done, or stop it and continue with this change.
          </p>
        )}
        {error !== null && !isLocked && (
          <p className="problem" role="alert">
            {sentence([error.message, ...error.problems.map((one) => one.text)].join(": "))}
          </p>
        )}
        <div className="buttons">
          <button type="button" onClick={p.onClose}>{isLocked ? "Wait" : "Cancel"}</button>
          <button type="submit" className={p.isGrave ? "first grave" : "first"} disabled={isBusy || p.isReady === false} autoFocus={p.children === undefined}>
            {isLocked ? `Stop it and ${p.verb.toLowerCase()}` : p.verb}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
