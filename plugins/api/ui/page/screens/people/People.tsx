/* The users, for an admin, and the tokens that the person may see. */
import { type ReactNode, useState } from "react";
import { changePeople, type Made, TOKENS, useMe, USERS } from "../../data/people";
import { useAnswer } from "../../data/store";
import type { Account, TokenList, UserList } from "../../data/types";
import { Age, Loading, Notice, Status, type Tone } from "../../parts/basics";
import { ChangeDialog } from "../../parts/dialog";
import { AskRights, ShowMade } from "./dialogs";
import { term } from "../../text/compose";

const TONES: Record<Account["state"], Tone> = { invited: "busy", active: "good", expiring: "busy", expired: "off", revoked: "off", suspended: "bad" };
const hasEnded = (one: Account) => TONES[one.state] === "off";

function RightsOf({ one }: { one: Account }) {
  const spaced = (list: string) => list.split(",").join(", ");
  return (
    <>
      {one.role}{one.apps && ` in ${one.apps === "/" ? term("all groups") : spaced(one.apps)}`}
      {one.hosts && <div className="why">domains {spaced(one.hosts)}</div>}
      {one.ports && <div className="why">ports {spaced(one.ports)}</div>}
    </>
  );
}

function Accounts({ kind, all, actions }: { kind: string; all: Account[]; actions: Record<string, (one: Account) => void> }) {
  return all.length === 0 ? <div className="card pad muted">None yet.</div> : (
    <div className="card">
      <table className="secrets people">
        <thead>
          <tr><th scope="col">{kind}</th><th scope="col" className="wide">Permissions</th><th scope="col">Status</th><th scope="col"><span className="sr-only">Actions</span></th></tr>
        </thead>
        <tbody>
          {all.map((one) => (
            <tr key={`${one.name} ${one.id}`}>
              <td className="flexible">
                <span className="name">{one.name}</span>
                {one.maker && <div className="why">{one.id}, by {one.maker}</div>}
                <div className="narrow why"><RightsOf one={one} /></div>
              </td>
              <td className="flexible wide"><RightsOf one={one} /></td>
              <td className="flexible">
                <Status tone={TONES[one.state]}>{one.state}</Status>
                {one.maker && <div className="why">{!hasEnded(one) && <Age at={one.expires} isAhead suffix=" left, " />}{one.used ? <>used <Age at={one.used} suffix=" ago" /></> : "not used"}</div>}
              </td>
              <td className="num">
                {!hasEnded(one) && Object.entries(actions).map(([verb, act]) => <button key={verb} type="button" className="quiet" aria-label={`${verb} ${one.name}`} onClick={() => act(one)}>{verb}</button>)}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function People() {
  const me = useMe();
  const users = useAnswer<UserList>(me?.may_manage_users ? USERS : null).data?.users;
  const { data, error } = useAnswer<TokenList>(TOKENS);
  const [dialog, setDialog] = useState<ReactNode>(null);
  const [made, setMade] = useState<Made>({});
  if (data === undefined || me === undefined) {
    return error === undefined ? <Loading /> : <Notice tone="off" title="Could not load users and tokens."><p>{error.message}</p></Notice>;
  }
  const ends = { onMade: setMade, onClose: () => setDialog(null) };
  const confirm = (verb: string, what: string, text: string, ...request: Parameters<typeof changePeople>) =>
    setDialog(<ChangeDialog title={`${verb} ${what}?`} verb={verb} isGrave run={() => changePeople(...request).then(setMade)} done="The change is in effect." onClose={ends.onClose}><p>{text}</p></ChangeDialog>);
  const urlOf = (user: Account) => `${USERS}/${encodeURIComponent(user.name)}`;
  const resume = () => confirm("Resume", "all users and tokens", "All suspended users and tokens will work again.", "POST", `${TOKENS}/resume`, {});
  return (
    <>
      {data.suspended && (
        <Notice tone="bad" title="A restore has suspended users and tokens." action={me.may_manage_users && <button type="button" onClick={resume}>Resume</button>}>
          <p>The backup may contain users and tokens that you later removed or revoked. Remove or revoke them again before you resume.</p>
        </Notice>
      )}
      {me.may_manage_users && (
        <>
          <div className="top">
            <div><h1>Users</h1><p>People who sign in with a password of their own.</p></div>
            <span className="grow" />
            <button type="button" className="first" onClick={() => setDialog(<AskRights {...ends} />)}>Add user</button>
          </div>
          {users === undefined ? <Loading /> : (
            <Accounts kind="User" all={users} actions={{
              Change: (user) => setDialog(<AskRights user={user} {...ends} />),
              Reset: (user) => confirm("Reset", `the password of ${user.name}`, "The password and all sessions are revoked, and you get a new invitation link.", "PATCH", urlOf(user), { reset: true }),
              Remove: (user) => confirm("Remove", user.name, term("The user's sessions and tokens are revoked, including tokens that pipelines use. Apps keep running."), "DELETE", urlOf(user)),
            }} />
          )}
        </>
      )}
      <div className="top">
        <div><h1>Tokens</h1><p>For CI pipelines and scripts. A token never has more permissions than its creator.</p></div>
        <span className="grow" />
        {me.may_make_tokens && <button type="button" className="first" onClick={() => setDialog(<AskRights maker={me} {...ends} />)}>Create token</button>}
      </div>
      <Accounts kind="Token" all={data.tokens} actions={{
        Revoke: (token) => confirm("Revoke", token.name, "The token stops working immediately, including in open streams and shells. This cannot be undone.", "DELETE", `${TOKENS}/${token.id}`),
      }} />
      {dialog ?? ((made.link ?? made.secret ?? made.notes?.[0]) !== undefined && <ShowMade made={made} onClose={() => setMade({})} />)}
    </>
  );
}
