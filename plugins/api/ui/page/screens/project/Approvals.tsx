/* The settings that an admin allows the deployers of one service, although they give away more than the project. */
import { type FormEvent, useState } from "react";
import { approve, tryApproval, useRole, withdrawApproval } from "../../data/people";
import { APPROVALS, useAnswer } from "../../data/store";
import type { Approval, ApprovalList } from "../../data/types";
import { Age, Card } from "../../parts/basics";
import { ChangeDialog, Dialog, Input, useDialog } from "../../parts/dialog";
import { titleOf } from "../../text/compose";
import { sentence } from "../../text/format";
import { nameIn } from "../../text/projects";

/* The service is typed, because its first deployment may be the one that was refused. */
function AskApproval({ id, onClose }: { id: string; onClose: () => void }) {
  const [service, setService] = useState("");
  const [setting, setSetting] = useState("");
  const [answer, setAnswer] = useState<Approval | Error>();
  if (answer !== undefined && !(answer instanceof Error)) {
    return (
      <ChangeDialog title={`Approve ${answer.setting} for ${nameIn(id, answer.app)}?`} verb="Approve" isGrave run={() => approve(answer)} done="The setting is approved." onClose={onClose}>
        <p>All deployers of {titleOf(answer.app)} can then run any code with this setting.</p>
        <p className="problem">They get {answer.gives}.</p>
      </ChangeDialog>
    );
  }
  const submit = (event: FormEvent) => {
    event.preventDefault();
    tryApproval(`${id}/${service.trim().toLowerCase().replace(/[_.]/g, "-")}`, setting.trim()).then(setAnswer, setAnswer);
  };
  return (
    <Dialog title="Approve a setting" onClose={onClose}>
      <form onSubmit={submit}>
        <Input label="Service" placeholder="web" required value={service} onChange={setService} />
        <Input label="Setting, as shown in the error message" placeholder="cap_add=NET_ADMIN" required value={setting} onChange={setSetting} />
        {answer && <p className="problem" role="alert">{sentence(answer.message)}</p>}
        <div className="buttons"><button type="button" onClick={onClose}>Cancel</button><button type="submit" className="first">Continue</button></div>
      </form>
    </Dialog>
  );
}

export function Approvals({ id }: { id: string }) {
  const approvals = useAnswer<ApprovalList>(`${APPROVALS}?app=${encodeURIComponent(id)}`).data?.approvals;
  const isAdmin = useRole("admin");
  const { dialog, open, close } = useDialog();
  if (approvals === undefined || (approvals.length === 0 && !isAdmin)) return null;
  const withdraw = (one: Approval) => open(
    <ChangeDialog title={`Withdraw ${one.setting}?`} verb="Withdraw" isGrave run={() => withdrawApproval(one)} done="The approval is withdrawn." onClose={close}>
      <p>{nameIn(id, one.app)} keeps running. Its deployers can no longer deploy it with this setting.</p>
    </ChangeDialog>,
  );
  return (
    <Card title="Approved settings" action={isAdmin && <button type="button" onClick={() => open(<AskApproval id={id} onClose={close} />)}>Approve a setting</button>}>
      {approvals.length === 0 && <p className="muted">None. Deployers need an admin&apos;s approval for settings that grant access to the host.</p>}
      <ul className="items">
        {approvals.map((one) => (
          <li key={`${one.app} ${one.setting}`}>
            <div className="grow">
              <span className="name">{nameIn(id, one.app)}</span> <code>{one.setting}</code>
              <div className="why">Its deployers get {one.gives}. Approved <Age at={one.time} suffix=" ago" />{one.by && ` by ${one.by}`}.</div>
            </div>
            {isAdmin && <button type="button" className="quiet" aria-label={`Withdraw ${one.setting}`} onClick={() => withdraw(one)}>Withdraw</button>}
          </li>
        ))}
      </ul>
      {dialog}
    </Card>
  );
}
