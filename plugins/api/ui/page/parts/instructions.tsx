/* Tasks that need a terminal, because the page reaches neither the user's files nor a new host. */
import { useState } from "react";
import { inRoot } from "../data/root";
import { person } from "../data/session";
import { useShared } from "../data/store";
import { Choice } from "../screens/edit/fields";
import { Copyable } from "./copy";
import { Dialog, Input } from "./dialog";

/* Without `project`, the file or its folder names the project. */
export function DeployCommands({ project }: { project?: string }) {
  const address = location.origin + inRoot("");
  const connect = useShared(person) === null ? `export MUSTER_URL=${address}` : `muster login ${address}`;
  return <Copyable text={`${connect}\nmuster compose${project === undefined ? "" : ` -p ${project.slice(1)}`} up -d`} />;
}

export function HowToDeploy({ project, onClose }: { project?: string; onClose: () => void }) {
  return (
    <Dialog title="Deploy a Compose file" onClose={onClose}>
      <p>Run this in the folder of your <code>compose.yaml</code>. The command builds the images, and sends the files that the services mount.</p>
      <DeployCommands project={project} />
      <p className="hint">For a file with definitions of apps, run <code>muster apply -f FILE</code>.</p>
      <div className="buttons"><button type="button" className="first" onClick={onClose}>Close</button></div>
    </Dialog>
  );
}

export function HowToAddHost({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState("");
  const [role, setRole] = useState("agent");
  return (
    <Dialog title="Add a host" onClose={onClose}>
      <Input label="Name of the host" placeholder="host2" value={name} onChange={(text) => setName(text.replace(/[^\w.-]/g, ""))} />
      <Choice label="Its work" value={role} choices={[["agent", "It runs apps"], ["master", "It runs apps, and is a master"]]} onChange={setRole} />
      <p>Install Muster&apos;s package on the new host. Then run this as root on a master:</p>
      <Copyable text={`muster ${role} token ${name || "HOST"}`} />
      <p>It prints <code>muster {role} join</code> with an address and a token. Run that as root on the new host.</p>
      <p className="hint">This is for clusters of <code>muster init</code>. In others, start <code>muster {role}</code> with the flags of the present hosts.</p>
      <div className="buttons"><button type="button" className="first" onClick={onClose}>Close</button></div>
    </Dialog>
  );
}
