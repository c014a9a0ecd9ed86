/* Ports and health checks: the two lists of a definition that most apps need. */
import type { ReactNode } from "react";
import { type FormProps, NumberField, TextField } from "./fields";
import { member, type Problem, withMember } from "./members";

type Item = Record<string, unknown>;

interface ListProps extends FormProps {
  path: string;
  /* A new item. */
  fresh: () => Item;
  add: string;
  children: (item: FormProps) => ReactNode;
}

/* Each item is edited like a small definition of its own. */
function List({ definition, problems, onChange, path, fresh, add, children }: ListProps) {
  const value = member(definition, path);
  const items = Array.isArray(value) ? (value as Item[]) : [];
  const change = (next: Item[]) => onChange(withMember(definition, path, next));
  const prefix = `/${path.replace(/\./g, "/")}`;
  const inside = (n: number): Problem[] =>
    problems.filter((p) => p.path.startsWith(`${prefix}(${n})`)).map((p) => ({ ...p, path: p.path.slice(`${prefix}(${n})`.length) }));
  return (
    <>
      {items.map((item, n) => (
        <div className="item" key={n}>
          {children({ definition: item, problems: inside(n), onChange: (next) => change(items.map((old, k) => (k === n ? next : old))) })}
          <button type="button" className="quiet" aria-label={`Remove number ${n + 1}`} onClick={() => change(items.filter((_, k) => k !== n))}>Remove</button>
        </div>
      ))}
      <button type="button" className="quiet" onClick={() => change([...items, fresh()])}>{add}</button>
    </>
  );
}

export function Ports(p: FormProps) {
  const networks = member(p.definition, "networks");
  const isOwn = Array.isArray(networks) && networks.some((n: Item) => typeof n.mode === "string" && n.mode !== "host");
  return isOwn ? (
    <List {...p} path="container.portMappings" fresh={() => ({ containerPort: 80, hostPort: 0 })} add="Add a port">
      {(item) => (
        <div className="row">
          <NumberField {...item} path="containerPort" label="Port in the container" />
          <NumberField {...item} path="hostPort" label="Port of the host" standard={0} />
          <TextField {...item} path="name" label="Name" />
        </div>
      )}
    </List>
  ) : (
    <List {...p} path="portDefinitions" fresh={() => ({ port: 0, protocol: "tcp" })} add="Add a port">
      {(item) => (
        <div className="row">
          <NumberField {...item} path="port" label="Service port" standard={0} />
          <TextField {...item} path="name" label="Name" placeholder="http" />
          <TextField {...item} path="protocol" label="Protocol" placeholder="tcp" />
        </div>
      )}
    </List>
  );
}

const PROTOCOLS = ["HTTP", "HTTPS", "TCP", "COMMAND"];

export function Checks(p: FormProps) {
  return (
    <List {...p} path="healthChecks" fresh={() => ({ protocol: "HTTP", path: "/", portIndex: 0, gracePeriodSeconds: 60, intervalSeconds: 10, timeoutSeconds: 5, maxConsecutiveFailures: 3 })} add="Add a health check">
      {(item) => {
        const protocol = typeof item.definition.protocol === "string" ? item.definition.protocol : "HTTP";
        const choose = (next: string) => {
          const rest = withMember(withMember(item.definition, "path", undefined), "command", undefined);
          item.onChange({ ...(next === "COMMAND" ? withMember(rest, "portIndex", undefined) : rest), protocol: next, ...(next === "COMMAND" ? { command: { value: "true" } } : next === "TCP" ? {} : { path: "/" }) });
        };
        return (
          <>
            <div className="row">
              <label className="field">Kind
                <select value={protocol} onChange={(e) => choose(e.target.value)}>
                  {[...new Set([...PROTOCOLS, protocol])].map((name) => <option key={name}>{name}</option>)}
                </select>
              </label>
              {protocol.endsWith("COMMAND") ? <TextField {...item} path="command.value" label="Command" /> : protocol.includes("HTTP") ? <TextField {...item} path="path" label="Path" /> : null}
              {protocol.endsWith("COMMAND") ? <NumberField {...item} path="delaySeconds" label="Initial delay" unit="s" standard={15} /> : <NumberField {...item} path="portIndex" label="Port index" standard={0} />}
            </div>
            <div className="row">
              <NumberField {...item} path="intervalSeconds" label="Every" unit="s" standard={60} />
              <NumberField {...item} path="gracePeriodSeconds" label="Grace period" unit="s" standard={300} />
              <NumberField {...item} path="maxConsecutiveFailures" label="Failures until a restart" standard={3} />
            </div>
          </>
        );
      }}
    </List>
  );
}
