/* The lists of a definition: ports, health checks, volumes, files and constraints. A field
 * changes only its own member of an item, so the members that the form lacks stay. */
import type { ReactNode } from "react";
import { Choice, type FormProps, NumberField, Switch, TextField } from "./fields";
import { afterVolumeChange, isSet, member, type Problem, withMember } from "./members";

type Item = Record<string, unknown>;

interface ListProps extends FormProps {
  path: string;
  /* For each button that adds an item, its text and the new item. */
  add: Record<string, Item>;
  children: (item: FormProps) => ReactNode;
}

/* Each item is edited like a small definition of its own. */
function List({ definition, problems, onChange, path, add, children }: ListProps) {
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
          <button type="button" className="quiet" aria-label={`Remove entry ${n + 1}`} onClick={() => change(items.filter((_, k) => k !== n))}>Remove</button>
        </div>
      ))}
      <div className="adding">{Object.entries(add).map(([text, item]) => <button key={text} type="button" className="quiet" onClick={() => change([...items, item])}>{text}</button>)}</div>
    </>
  );
}

export function Ports(p: FormProps) {
  const networks = member(p.definition, "networks");
  const isOwn = Array.isArray(networks) && networks.some((n: Item) => typeof n.mode === "string" && n.mode !== "host");
  return isOwn ? (
    <List {...p} path="container.portMappings" add={{ "Add a port": { containerPort: 80, hostPort: 0 } }}>
      {(item) => (
        <div className="row">
          <NumberField {...item} path="containerPort" label="Container port" />
          <NumberField {...item} path="hostPort" label="Host port" standard={0} hint="0 picks a free port. A fixed port must be in the agents' port range." />
          <TextField {...item} path="name" label="Name" />
        </div>
      )}
    </List>
  ) : (
    <List {...p} path="portDefinitions" add={{ "Add a port": { port: 0, protocol: "tcp" } }}>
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

export function Addresses(p: FormProps) {
  const list = [member(p.definition, "container.portMappings"), member(p.definition, "portDefinitions")].find((ports) => Array.isArray(ports) && ports.length > 0);
  /* An app that names no ports gets one. */
  const ports = ((list ?? [{}]) as Item[]).map((port, index) => (typeof port.name === "string" ? port.name : index));
  /* The server leaves an empty list out, so it must not count as a change. */
  const onChange = (next: Item) => p.onChange(isSet(next.expose) ? next : withMember(next, "expose", undefined));
  return (
    <List {...p} onChange={onChange} path="expose" add={{ "Add a public port": { port: ports[0], public: 8000 }, "Add a domain": { port: ports[0], host: "" } }}>
      {(item) => (
        <>
          <div className="row">
            <Choice label="Target port" value={item.definition.port ?? 0} choices={ports.map((port) => [String(port), String(port)])}
              onChange={(next) => item.onChange({ ...item.definition, port: ports.find((port) => String(port) === next) })} />
            <NumberField {...item} path="public" label="Public port" hint="On every gateway." />
            <NumberField {...item} path="as" label="Internal port" />
          </div>
          <div className="row">
            <TextField {...item} path="host" label="Domain" placeholder="shop.example.org" />
            <TextField {...item} path="path" label="Path prefix" placeholder="/" />
          </div>
        </>
      )}
    </List>
  );
}

const PROTOCOLS = ["HTTP", "HTTPS", "TCP", "COMMAND"];

export function Checks(p: FormProps) {
  return (
    <List {...p} path="healthChecks" add={{ "Add a health check": { protocol: "HTTP", path: "/", portIndex: 0, gracePeriodSeconds: 60, intervalSeconds: 10, timeoutSeconds: 5, maxConsecutiveFailures: 3 } }}>
      {(item) => {
        const protocol = typeof item.definition.protocol === "string" ? item.definition.protocol : "HTTP";
        const choose = (next: string) => {
          const rest = withMember(withMember(item.definition, "path", undefined), "command", undefined);
          item.onChange({ ...(next === "COMMAND" ? withMember(rest, "portIndex", undefined) : rest), protocol: next, ...(next === "COMMAND" ? { command: { value: "true" } } : next === "TCP" ? {} : { path: "/" }) });
        };
        return (
          <>
            <div className="row">
              <Choice label="Type" value={protocol} choices={PROTOCOLS.map((name) => [name, name])} onChange={choose} />
              {protocol.endsWith("COMMAND") ? <TextField {...item} path="command.value" label="Command" /> : protocol.includes("HTTP") ? <TextField {...item} path="path" label="Path" /> : null}
              {protocol.endsWith("COMMAND") ? <NumberField {...item} path="delaySeconds" label="Initial delay" unit="s" standard={15} /> : <NumberField {...item} path="portIndex" label="Port index" standard={0} />}
            </div>
            <div className="row">
              <NumberField {...item} path="intervalSeconds" label="Interval" unit="s" standard={60} />
              <NumberField {...item} path="gracePeriodSeconds" label="Grace period" unit="s" standard={300} />
              <NumberField {...item} path="maxConsecutiveFailures" label="Failures allowed" standard={3} />
            </div>
          </>
        );
      }}
    </List>
  );
}

const NEW_VOLUMES = {
  "Add a persistent volume": { containerPath: "data", mode: "RW", persistent: { size: 100 } },
  "Add a bind mount": { containerPath: "", hostPath: "", mode: "RO" },
};

export function Volumes(p: FormProps) {
  return (
    <List {...p} onChange={(next) => p.onChange(afterVolumeChange(next))} path="container.volumes" add={NEW_VOLUMES}>
      {(item) => {
        const kind = ["persistent", "external", "secret"].find((key) => key in item.definition);
        /* An empty field must not remove the object that says which kind of volume this is. */
        const inner = { ...item, onChange: (next: Item) => item.onChange(kind === undefined || kind in next ? next : { ...next, [kind]: {} }) };
        return (
          <div className="row">
            <TextField {...item} path="containerPath" label={kind === "persistent" ? "Name in the sandbox" : "Path in the container"} />
            {kind === "persistent" && <NumberField {...inner} path="persistent.size" label="Size" unit="MB" />}
            {kind === "external" && <TextField {...inner} path="external.name" label="External volume" />}
            {kind === undefined && <TextField {...item} path="hostPath" label="Path on the host" hint="Or the name of a persistent volume." />}
            {kind !== "secret" && <Choice label="Access" value={item.definition.mode ?? "RW"} choices={[["RW", "read and write"], ["RO", "read only"]]} onChange={(mode) => item.onChange({ ...item.definition, mode })} />}
          </div>
        );
      }}
    </List>
  );
}

/* The form shows the path and the mode of a file with `base64`, and leaves its content alone. */
export function GivenFiles(p: FormProps) {
  return (
    <List {...p} path="files" add={{ "Add a text file": { path: "", text: "" }, "Add a secret": { path: "", secret: "" } }}>
      {(item) => {
        /* An emptied field must keep its member, because that tells the kind of the file. */
        const keeping = (key: string) => (next: Item) => {
          const [old, text] = [item.definition[key], (next[key] ?? "") as string];
          /* A text field turns every line end into "\n". */
          item.onChange({ ...next, [key]: typeof old === "string" && old.includes("\r\n") ? text.replace(/\n/g, "\r\n") : text });
        };
        return (
          <>
            <div className="row two-fields">
              <TextField {...item} path="path" label="File path" placeholder="conf/app.conf" />
              <TextField {...item} path="mode" label="Mode" placeholder="0444" />
            </div>
            {"text" in item.definition && <TextField {...item} onChange={keeping("text")} path="text" label="Text" isLong hint="Anyone who can view the app can read this text." />}
            {"secret" in item.definition && <TextField {...item} onChange={keeping("secret")} path="secret" label="Secret name" placeholder="shop/db" />}
          </>
        );
      }}
    </List>
  );
}

export function Fetched(p: FormProps) {
  return (
    <List {...p} path="fetch" add={{ "Add a download": { uri: "" } }}>
      {(item) => (
        <>
          <TextField {...item} path="uri" label="URL" hint="The host downloads the file into the sandbox before the task starts." />
          <div className="adding">
            <Switch {...item} path="extract" label="Unpack an archive" standard />
            <Switch {...item} path="executable" label="Make it executable" standard={false} />
            <Switch {...item} path="cache" label="Cache it on the host" standard={false} />
          </div>
        </>
      )}
    </List>
  );
}

const OPERATORS: Record<string, string> = {
  UNIQUE: "No two instances run on hosts with the same value of the attribute.",
  MAX_PER: "At most this many instances run on hosts with the same value of the attribute.",
  GROUP_BY: "The instances are spread evenly over the values of the attribute.",
  CLUSTER: "All instances run on hosts with the same value of the attribute.",
  IS: "The attribute must have this value.",
  LIKE: "The attribute must match this regular expression.",
  UNLIKE: "The attribute must not match this regular expression.",
};

/* A constraint is a list of two or three texts. The fields see it as an object. */
export function Constraints({ definition, problems, onChange }: FormProps) {
  const lists = Array.isArray(definition.constraints) ? (definition.constraints as unknown[]) : [];
  const items = lists.map((list) => (Array.isArray(list) ? { field: list[0] as unknown, operator: list[1] as unknown, value: list[2] as unknown } : {}));
  const toList = ({ field = "", operator = "", value }: Item) => (value === undefined ? [field, operator] : [field, operator, value]);
  /* An item that the user has not touched stays as it was written. */
  const change = (next: Item) => onChange({ ...definition, constraints: (next.constraints as Item[]).map((item) => lists[items.indexOf(item)] ?? toList(item)) });
  return (
    <List definition={{ constraints: items }} problems={problems} onChange={change} path="constraints" add={{ "Add a constraint": { field: "hostname", operator: "UNIQUE" } }}>
      {(item) => (
        <div className="row">
          <TextField {...item} path="field" label="Attribute" placeholder="hostname" />
          <Choice label="Operator" value={item.definition.operator ?? ""} choices={Object.keys(OPERATORS).map((name) => [name, name])} onChange={(operator) => item.onChange({ ...item.definition, operator, ...(operator === "UNIQUE" && { value: undefined }) })} />
          {(item.definition.operator !== "UNIQUE" || item.definition.value !== undefined) && <TextField {...item} path="value" label="Value" />}
          <p className="hint">{OPERATORS[String(item.definition.operator)]}</p>
        </div>
      )}
    </List>
  );
}
