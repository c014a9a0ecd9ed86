/* A user changes their own password. */
import { useState } from "react";
import { postOnce } from "../../data/http";
import { endWaiting, SESSION } from "../../data/session";
import { ChangeDialog, Input } from "../../parts/dialog";

/* The change ends this session too. A master needs a few seconds to reload the password of `admin`.
 * If all attempts fail, the page asks for the password. */
async function signInAgain(principal: string, secret: string): Promise<void> {
  for (let attempt = 0; attempt < 20; attempt++) {
    try {
      await postOnce(SESSION, { principal, secret });
      return endWaiting(true);
    } catch {
      await new Promise((done) => setTimeout(done, 1000));
    }
  }
}

export function ChangePassword({ name, onClose }: { name: string; onClose: () => void }) {
  const [old, setOld] = useState("");
  const [password, setPassword] = useState("");
  const [again, setAgain] = useState("");
  const run = async () => {
    if (password !== again) throw new Error("The passwords do not match.");
    await postOnce("/muster/people/password", { old, password });
    await signInAgain(name, password);
  };
  return (
    <ChangeDialog title="Change your password" verb="Change" run={run} done="Your password was changed." onClose={onClose}>
      <p>Choose at least 12 characters. Your other sessions will be signed out.</p>
      <Input label="Current password" type="password" autoComplete="current-password" required onChange={setOld} />
      <Input label="New password" type="password" autoComplete="new-password" required minLength={12} onChange={setPassword} />
      <Input label="Confirm password" type="password" autoComplete="new-password" required onChange={setAgain} />
    </ChangeDialog>
  );
}
