/* Tasks that need a terminal, because the page reaches neither the user's files nor a new host. */
import { useContext, useState } from "react";
import { inRoot } from "../data/root";
import { person } from "../data/session";
import { useShared } from "../data/store";
import { Link } from "../router";
import { Choice } from "../screens/edit/fields";
import { Copyable } from "./copy";
import { Dialog, Input } from "./dialog";
import { ShownProject } from "./names";
import { speaksCompose, term } from "../text/compose";

/* Without `project`, the file or its folder names the project. */
export function DeployCommands({ project }: { project?: string }) {
  const address = location.origin + inRoot("");
  const connect = useShared(person) === null ? `export MUSTER_URL=${address}` : `muster login ${address}`;
  /* The CLI refuses to update a preview without a new expiry. */
  const preview = useContext(ShownProject)?.preview;
  const options = preview ? ` --expires 3d${preview.keep?.length ? ` --preview-keep=${preview.keep.join(",")}` : ""}` : "";
  return <Copyable text={`${connect}\nmuster compose${project === undefined ? "" : ` -p ${project.slice(1)}`} up -d${options}`} />;
}

export function HowToDeploy({ project, addsService, onClose }: { project?: string; addsService?: boolean; onClose: () => void }) {
  return (
    <Dialog title={addsService ? "Add a service" : "Deploy a Compose file"} onClose={onClose}>
      {addsService && <p>Add it under <code>services</code> in the Compose file, and deploy the file.</p>}
      <p>Run this in the directory that contains your <code>compose.yaml</code>. The command builds the images, and uploads the files that the services mount.</p>
      <DeployCommands project={project} />
      {(project === undefined || !speaksCompose()) && <p className="hint">For Marathon&apos;s JSON definitions, run <code>muster apply -f FILE</code>, or use <Link to="/create">the form</Link>.</p>}
      <div className="buttons"><button type="button" className="first" onClick={onClose}>Close</button></div>
    </Dialog>
  );
}

export function HowToAddHost({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState("");
  const [role, setRole] = useState("agent");
  return (
    <Dialog title="Add a host" onClose={onClose}>
      <Input label="Hostname" placeholder="host2" value={name} onChange={(text) => setName(text.replace(/[^\w.-]/g, ""))} />
      <Choice label="Role" value={role} choices={[["agent", term("Agent: runs apps")], ["master", term("Master: manages the cluster and runs apps")]]} onChange={setRole} />
      <p>Install the Muster package on the new host. Then run this as root on a master:</p>
      <Copyable text={`muster ${role} token ${name || "HOST"}`} />
      <p>It prints <code>muster {role} join</code> with an address and a token. Run the printed command as root on the new host.</p>
      <p className="hint">These steps apply to clusters created with <code>muster init</code>. Otherwise, start <code>muster {role}</code> with the same flags as on the existing hosts.</p>
      <div className="buttons"><button type="button" className="first" onClick={onClose}>Close</button></div>
    </Dialog>
  );
}
