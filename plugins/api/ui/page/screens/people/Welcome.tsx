/* An invited person chooses a password. This screen has no frame, because nobody is signed in. */
import { type FormEvent, useEffect, useState } from "react";
import { postOnce } from "../../data/http";
import { inRoot } from "../../data/root";
import { SESSION } from "../../data/session";
import type { UserName } from "../../data/types";
import { Loading, Logo } from "../../parts/basics";
import { sentence } from "../../text/format";

const WELCOME = "/muster/people/welcome";

async function choose(invitation: string, principal: string, fields: FormData): Promise<void> {
  const password = fields.get("password");
  if (password !== fields.get("again")) throw new Error("The passwords do not match.");
  await postOnce(WELCOME, { invitation, password });
  /* The link is used up. If this fails, the next screen asks for the password. */
  await postOnce(SESSION, { principal, secret: password }).catch(() => undefined);
  location.replace(inRoot("/ui/"));
}

export function Welcome({ invitation }: { invitation: string }) {
  const [name, setName] = useState("");
  const [problem, setProblem] = useState("");
  const [isBusy, setBusy] = useState(false);
  useEffect(() => {
    postOnce<UserName>(WELCOME, { invitation }).then((answer) => setName(answer.name), (error: Error) => setProblem(error.message));
  }, [invitation]);
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    setBusy(true);
    choose(invitation, name, new FormData(event.currentTarget)).catch((error: Error) => {
      setProblem(error.message);
      setBusy(false);
    });
  };
  if (name === "" && problem === "") return <Loading />;
  return (
    <form className="card dialog sign-in alone" onSubmit={submit} onChange={() => setProblem("")}>
      <Logo />
      <h2>Welcome to Muster</h2>
      {name !== "" && (
        <>
          <p>Choose a password of at least 12 characters.</p>
          <label className="field">User<input name="username" type="text" autoComplete="username" readOnly value={name} /></label>
          <label className="field">New password<input name="password" type="password" autoComplete="new-password" required minLength={12} autoFocus /></label>
          <label className="field">Confirm password<input name="again" type="password" autoComplete="new-password" required /></label>
        </>
      )}
      <p className="problem" role="alert">{problem && sentence(problem)}</p>
      <div className="buttons">
        {name === "" ? <a className="button" href={inRoot("/ui/")}>Sign in</a> : <button type="submit" className="first" disabled={isBusy}>Save and sign in</button>}
      </div>
    </form>
  );
}
