/* Dialogs that ask for confirmation before a change. The browser's own dialog keeps the
 * focus inside and closes with Escape. */
import { type FormEvent, type InputHTMLAttributes, type ReactNode, useEffect, useLayoutEffect, useRef, useState } from "react";
import { keepFresh } from "../data/feed";
import { ask, Failed } from "../data/http";
import { term } from "../text/compose";
import { sentence } from "../text/format";
import { dialogProblemText } from "../text/sentences";
import { Named } from "./names";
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
  /* The dialog element itself is the dimmed backdrop. A selection that is dragged across the
   * edge ends with a click on it too, so the press and the release must both be there. */
  const isOutside = useRef(false);
  return (
    <dialog ref={ref} aria-label={title} onCancel={(e) => { e.preventDefault(); onClose(); }}
      onMouseDown={(e) => (isOutside.current = e.target === ref.current)} onMouseUp={(e) => (isOutside.current &&= e.target === ref.current)} onClick={(e) => isOutside.current && e.target === ref.current && onClose()}>
      <div className="dialog">
        <h2>{title}</h2>
        {children}
      </div>
    </dialog>
  );
}

/* The dialog that a component has open, if any. It keeps the values with which it was opened. */
export function useDialog(): { dialog: ReactNode; open: (dialog: ReactNode) => void; close: () => void } {
  const [dialog, open] = useState<ReactNode>(null);
  return { dialog, open, close: () => open(null) };
}

export function Input({ label, onChange, ...rest }: { label: string; onChange: (text: string) => void } & Omit<InputHTMLAttributes<HTMLInputElement>, "onChange">) {
  return (
    <label className="field">
      {label}
      <input type="text" className="mono" autoComplete="off" autoCapitalize="off" spellCheck={false} onChange={(e) => onChange(e.target.value)} {...rest} />
    </label>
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
  /* What another deployment may be changing, if that is not "this app". */
  locked?: string;
  run: (force: boolean) => Promise<unknown>;
  /* The notice after the change has begun. */
  done: string;
  doneLink?: string;
  onDone?: () => void;
  /* If this is set, the dialog closes after an error and leaves it to the screen. */
  onRefused?: (error: Failed) => void;
  onClose: () => void;
  children?: ReactNode;
}

const DEPLOYMENTS = "/v2/deployments";

/* Return true while a deployment that has caused the error still runs. */
function useLock(error: Failed | null): boolean {
  const [ended, setEnded] = useState<{ error: Failed | null; ids: string[] }>({ error: null, ids: [] });
  /* If a deployment that seemed to have ended blocks the next attempt too, the user may not
   * see it in the list. Watching the list is useless then. */
  const isWatched = error !== null && error.deployments.some((id) => !ended.ids.includes(id));
  useEffect(() => {
    if (!isWatched) return undefined;
    return keepFresh(DEPLOYMENTS, async () => {
      const running = await ask(DEPLOYMENTS).then((answer) => answer.json() as Promise<{ id: string }[]>).catch(() => null);
      if (running?.every(({ id }) => !error.deployments.includes(id))) setEnded({ error, ids: error.deployments });
      return running === null ? "failed" : "moving";
    });
  }, [error, isWatched]);
  return error !== null && error.deployments.length > 0 && ended.error !== error;
}

/* A guard's text is about the whole change, so it is not introduced with a field. */
function refusalText({ message, problems, code }: Failed): string {
  return problems.length === 0 ? sentence(message) : problems.map((problem) => (code === undefined ? dialogProblemText(problem) : sentence(problem.text))).join(" ");
}

/* Ask, make the change, and show its error. If another deployment locks the app, offer to
 * stop that deployment first. */
export function ChangeDialog(p: ChangeProps) {
  const [error, setError] = useState<Failed | null>(null);
  const [isBusy, setBusy] = useState(false);
  const isLocked = useLock(error);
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
      const failed = e instanceof Failed ? e : new Failed(0, e instanceof Error ? e.message : String(e));
      setError(failed);
      setBusy(false);
      if (p.onRefused !== undefined && failed.deployments.length === 0) {
        p.onClose();
        p.onRefused(failed);
      }
    }
  };
  return (
    <Dialog title={p.title} onClose={p.onClose}>
      <form onSubmit={(event) => void submit(event)}>
        {p.children}
        {isLocked && (
          <p className="problem" role="alert">
            Another deployment is changing {term(p.locked ?? "this app")}. You can wait until it is done, or stop it and continue with this change.
          </p>
        )}
        {error !== null && error.deployments.length > 0 && !isLocked && <p role="status">The other deployment has finished. You can make this change now.</p>}
        {error?.deployments.length === 0 && (
          <p className="problem" role="alert">
            <b>{p.verb} failed.</b> <Named text={refusalText(error)} />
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
