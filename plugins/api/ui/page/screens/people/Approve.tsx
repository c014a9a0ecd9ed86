/* Approves a `muster login`. The code never comes from the address, because a stranger could send such a link. */
import { type FormEvent, useState } from "react";
import { send } from "../../data/http";
import { isUser, person, typedName } from "../../data/session";
import { useShared } from "../../data/store";
import { Empty, Loading, Notice } from "../../parts/basics";
import { sentence } from "../../text/format";

export function Approve() {
  const name = useShared(person);
  const [code, setCode] = useState("");
  const [problem, setProblem] = useState("");
  const [isDone, setDone] = useState(false);
  const submit = (event: FormEvent) => {
    event.preventDefault();
    send("POST", "/muster/people/approve", { code: code.trim().toUpperCase() }).then(() => setDone(true), (error: Error) => setProblem(sentence(error.message)));
  };
  if (name === null) return <Loading />;
  if (!isUser(name)) return <Empty title={`${name} signs in with a password`}><p>Codes are for invited users. In your terminal, type:</p><pre>muster login {location.origin} {name}</pre></Empty>;
  if (isDone) return <Empty title="The code is approved"><p>Return to your terminal.</p></Empty>;
  return (
    <form className="card dialog sign-in alone" onSubmit={submit}>
      <h2>Sign in to the CLI</h2>
      <Notice title="Type only a code from your own terminal.">
        <p>If somebody has sent you a code, stop. That person could act as {typedName(name)}, and create tokens.</p>
      </Notice>
      <label className="field">
        <span>The code that <code>muster login</code> shows</span>
        <input type="text" className="mono" placeholder="XXXX-XXXX-XXXX" required autoFocus autoComplete="off" autoCapitalize="characters" spellCheck={false} value={code} onChange={(e) => { setCode(e.target.value); setProblem(""); }} />
      </label>
      <p className="problem" role="alert">{problem}</p>
      <div className="buttons"><button type="submit" className="first">Approve</button></div>
    </form>
  );
}
