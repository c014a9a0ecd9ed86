/* The sign-in form, and the name of the user who is signed in. Requests that need a
 * session wait while the form is open, and continue after the user has signed in. */
import { type FormEvent, useEffect, useLayoutEffect, useRef, useState } from "react";
import { ask, askOnce, Failed, postOnce, send } from "./data/http";
import { useMe } from "./data/people";
import { endWaiting, isUser, person, SESSION, typedName, waiting } from "./data/session";
import { useShared } from "./data/store";
import type { Session } from "./data/types";
import { afterFrame } from "./frame";
import { Logo } from "./parts/basics";
import { Menu } from "./parts/menu";
import { say } from "./parts/toast";
import { go } from "./router";
import { ChangePassword } from "./screens/people/Password";
import { sentence } from "./text/format";

/* Return the user name of the browser's current session, or null if there is no session.
 * Returns ifMissing if the request fails for another reason, for example because the user
 * may not see the cluster. */
async function findPerson(ifMissing: string | null): Promise<string | null> {
  try {
    return ((await (await askOnce(SESSION)).json()) as Session).principal;
  } catch (error) {
    return (error as Failed).status === 401 ? null : ifMissing;
  }
}

function goOnAs(name: string): void {
  if (person.get() !== null && person.get() !== name) {
    /* Reload, because the screen still shows what the previous user was allowed to
     * see. */
    location.reload();
    return;
  }
  person.set(name);
  endWaiting(true);
}

async function signIn(principal: string, secret: string): Promise<void> {
  await postOnce(SESSION, { principal, secret });
  const name = await findPerson(principal);
  if (name === null) throw new Failed(401, "Your browser did not store the session cookie. Allow cookies for this address.");
  goOnAs(name);
}

/* Reload the page after signing out, so that no data stays on the screen or in memory. */
const signOut = () => send("DELETE", SESSION).then(() => location.reload(), (error: Error) => say(sentence(error.message)));

/* Check the session again, because the user may have signed in from another tab. */
function lookAgain(): void {
  if (document.hidden || waiting.get().length === 0) return;
  void findPerson(null).then((name) => name !== null && goOnAs(name));
}

function Form({ canCancel }: { canCancel: boolean }) {
  const ref = useRef<HTMLDialogElement>(null);
  const [known] = useState(person.get);
  const [problem, setProblem] = useState("");
  const [isBusy, setBusy] = useState(false);
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    dialog?.querySelector<HTMLInputElement>(`[name=${known === null ? "username" : "password"}]`)?.focus();
    return () => dialog?.close();
  }, [known]);
  useEffect(() => {
    window.addEventListener("focus", lookAgain);
    document.addEventListener("visibilitychange", lookAgain);
    return () => {
      window.removeEventListener("focus", lookAgain);
      document.removeEventListener("visibilitychange", lookAgain);
    };
  }, []);
  const submit = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    if (isBusy) return;
    const form = event.currentTarget;
    const fields = new FormData(form);
    setBusy(true);
    setProblem("");
    try {
      await signIn(fields.get("username") as string, fields.get("password") as string);
    } catch (error) {
      setProblem(sentence((error as Error).message));
      setBusy(false);
      form.querySelector<HTMLInputElement>("[type=password]")?.select();
    }
  };
  const cancel = () => canCancel && endWaiting(false);
  /* Browsers close a dialog at the second Escape, even if the page prevents the event. So
   * onClose opens the dialog again. */
  return (
    <dialog ref={ref} className={known === null && !canCancel ? "sign-in cover" : "sign-in"} aria-labelledby="sign-in" onCancel={(e) => { e.preventDefault(); cancel(); }} onClose={() => ref.current?.showModal()}>
      <form className="dialog" onSubmit={(event) => void submit(event)}>
        <Logo />
        <h2 id="sign-in">Sign in to Muster</h2>
        {known !== null && <p>Your session has expired. After you sign in, you return to where you were.</p>}
        <label className="field">
          User
          <input name="username" type="text" autoComplete="username" autoCapitalize="none" spellCheck={false} required defaultValue={typedName(known ?? "")} />
        </label>
        <label className="field">
          Password
          <input name="password" type="password" autoComplete="current-password" required />
        </label>
        <p className="problem" role="alert">{problem}</p>
        <div className="buttons">
          {canCancel && <button type="button" onClick={cancel}>Cancel</button>}
          <button type="submit" className="first" disabled={isBusy}>Sign in</button>
        </div>
      </form>
    </dialog>
  );
}

export function SignIn() {
  const all = useShared(waiting);
  /* Some clusters allow reading without a password, and need a password only for changes.
   * So the user may cancel the form if only changes are waiting. */
  return all.length === 0 ? null : <Form canCancel={all.every((one) => one.isChange)} />;
}

export function Person() {
  const name = useShared(person);
  const me = useMe();
  const [isChanging, setChanging] = useState(false);
  useEffect(
    () =>
      afterFrame(() => {
        /* Ignore a failure. A master of an older version has this endpoint only if it
         * lets users sign in. */
        ask(SESSION).then(async (answer) => person.set(((await answer.json()) as Session).principal), () => undefined);
      }),
    [],
  );
  const items = [
    ...(me?.may_manage_users || me?.may_make_tokens ? [{ text: me.may_manage_users ? "Users and tokens" : "Tokens", act: () => go("/people") }] : []),
    ...(isUser(name) || me?.may_change_password ? [{ text: "Change password", act: () => setChanging(true) }] : []),
    { text: "Sign out", act: () => void signOut() },
  ];
  return name === null ? null : (
    <>
      <Menu label={`Signed in as ${typedName(name)}${me?.role ? ` ${me.role}` : ""}`} items={items}><span className="person">{typedName(name)}</span> {me?.role && <span className="muted wide">{me.role}</span>}</Menu>
      {isChanging && <ChangePassword name={typedName(name)} onClose={() => setChanging(false)} />}
    </>
  );
}
