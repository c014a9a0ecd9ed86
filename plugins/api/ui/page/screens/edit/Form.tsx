/* The members of a definition that most apps use, as a form. The JSON editor beside the
 * form has all members. */
import { useState } from "react";
import { useRole } from "../../data/people";
import type { Definition } from "../../data/types";
import { isObject, RELEASE_DEFAULTS } from "../../text/differences";
import { Choice, type FormProps, NumberField, PairsField, TextField } from "./fields";
import { Addresses, Checks, Constraints, Fetched, GivenFiles, Ports, Volumes } from "./lists";
import { afterImageChange, isSet, member, withMember } from "./members";

interface Props extends FormProps {
  isNew: boolean;
}

const MODES: [string, string][] = [
  ["host", "the host network"],
  ["container/bridge", "a bridge, with mapped ports"],
  ["muster", "the private network"],
];

const withNetwork = (definition: Definition, mode: string) => withMember(definition, "networks", [mode === "muster" ? { mode: "container", name: mode } : { mode }]);

const TYPES: [string, string][] = [
  ["DOCKER", "the host's Docker engine"],
  ["MESOS", "a native container"],
];

function Image(p: FormProps) {
  const networks = member(p.definition, "networks") as { mode?: string; name?: string }[] | undefined;
  const mode = networks?.[0]?.name === "muster" ? "muster" : networks?.[0]?.mode ?? "host";
  const mayUseHost = useRole("admin");
  const onImage = (next: Definition) => p.onChange(afterImageChange(mayUseHost || networks !== undefined ? next : withNetwork(next, "muster")));
  const hasImage = typeof member(p.definition, "container.docker.image") === "string";
  /* Without an image, the server accepts only a MESOS container that has no `docker`. */
  const needsImage = !hasImage && isSet(p.definition.container) && (member(p.definition, "container.type") !== "MESOS" || isSet(member(p.definition, "container.docker")));
  const hint = !mayUseHost ? "Your role can only run apps that have an image." : needsImage ? 'The container has settings that need an image. To run the command directly on a host, remove "container" from the JSON.' : "Leave it empty to run the command directly on a host.";
  return (
    <>
      <TextField {...p} onChange={onImage} path="container.docker.image" label="Image" placeholder="nginx:1.25" hint={hint} />
      {hasImage && (
        <div className="row two-fields">
          <Choice label="Network" value={mode} choices={MODES.slice(mayUseHost ? 0 : 1)} onChange={(next) => p.onChange(withNetwork(p.definition, next))} />
          <Choice label="Runs in" value={member(p.definition, "container.type") ?? "DOCKER"} choices={TYPES} onChange={(next) => p.onChange(withMember(p.definition, "container.type", next))} />
        </div>
      )}
    </>
  );
}

function Upgrade(p: FormProps) {
  /* An app with persistent or external volumes has other defaults. */
  const volumes = member(p.definition, "container.volumes");
  const has = (kind: string) => Array.isArray(volumes) && volumes.some((volume) => member(volume, kind) !== undefined);
  const isBound = has("persistent") || has("external");
  const standard = { minimumHealthCapacity: isBound ? 0.5 : 1, maximumOverCapacity: isBound ? 0 : 1 };
  /* The server uses these defaults only if the whole strategy is missing, so the first number
   * brings the other one along. */
  const onChange = (next: Definition) => p.onChange(p.definition.upgradeStrategy === undefined ? { ...next, upgradeStrategy: { ...standard, ...(next.upgradeStrategy as object) } } : next);
  return (
    <div className="row two-fields">
      <NumberField {...p} onChange={onChange} path="upgradeStrategy.minimumHealthCapacity" label="Minimum healthy fraction" standard={standard.minimumHealthCapacity} hint="From 0 to 1. With 1, an old instance stops only when a new one is healthy." />
      <NumberField {...p} onChange={onChange} path="upgradeStrategy.maximumOverCapacity" label="Maximum extra fraction" standard={standard.maximumOverCapacity} hint="From 0 to 1. With 0, an old instance stops before a new one starts." />
    </div>
  );
}

/* A check box for a member that is on or missing. */
function Presence({ definition, onChange, path, label, value }: FormProps & { path: string; label: string; value: unknown }) {
  return (
    <label className="check presence">
      <input type="checkbox" checked={Boolean(definition[path])} onChange={(e) => onChange(withMember(definition, path, e.target.checked ? value : undefined))} /> {label}
    </label>
  );
}

function Release(given: FormProps) {
  /* Emptying the last field must not turn releases off. */
  const p = { ...given, onChange: (next: Definition) => given.onChange({ ...next, release: next.release ?? {} }) };
  const choice = (key: "promote" | "onFailure", label: string, choices: [string, string][]) => (
    <Choice label={label} value={member(p.definition, `release.${key}`) ?? RELEASE_DEFAULTS[key]} choices={choices} onChange={(next) => p.onChange(withMember(p.definition, `release.${key}`, next))} />
  );
  return (
    <>
      <Presence {...given} path="release" label="Detect failed releases automatically" value={RELEASE_DEFAULTS} />
      {isObject(p.definition.release) && (
        <>
          <div className="row">
            <NumberField {...p} path="release.canary" label="Canaries" standard={RELEASE_DEFAULTS.canary} />
            <NumberField {...p} path="release.watchSeconds" label="Watch period" unit="s" standard={RELEASE_DEFAULTS.watchSeconds} />
            <NumberField {...p} path="release.deadlineSeconds" label="Deadline" unit="s" standard={RELEASE_DEFAULTS.deadlineSeconds} />
          </div>
          <div className="row two-fields">
            {choice("promote", "Promote the canaries", [["auto", "after the watch period"], ["manual", "manually"]])}
            {choice("onFailure", "On failure", [["rollback", "roll back"], ["pause", "pause"]])}
          </div>
          <Choice label="If errors or latency increase" value={member(p.definition, "release.traffic.action") ?? ""}
            choices={[["", "fail if there are canaries, otherwise warn"], ["fail", "fail"], ["warn", "warn"], ["off", "ignore"]]}
            onChange={(next) => p.onChange(withMember(p.definition, "release.traffic.action", next || undefined))} />
          <div className="row two-fields">
            <NumberField {...p} path="release.traffic.minRequests" label="Minimum sample" unit="requests" standard={20} />
            <NumberField {...p} path="release.traffic.slowMs" label="Slow response threshold" unit="ms" />
          </div>
        </>
      )}
    </>
  );
}

/* A part of the form that stays closed until the user opens it or isOpen is set. */
function Section({ title, isOpen, children }: { title: string; isOpen: boolean; children: React.ReactNode }) {
  /* It stays open when isOpen ends, because the user may be mending an error in it. */
  const [hasOpened, setOpened] = useState(isOpen);
  if (isOpen && !hasOpened) setOpened(true);
  return (
    <details open={hasOpened || undefined}>
      <summary><span className="arrow" aria-hidden="true" />{title}</summary>
      <div className="inside">{children}</div>
    </details>
  );
}

export function Form(p: Props) {
  const has = (path: string) => {
    const value = member(p.definition, path);
    return typeof value === "object" && value !== null && Object.keys(value).length > 0;
  };
  const isAt = (...paths: string[]) => p.problems.some((one) => paths.some((path) => one.path.startsWith(path)));
  return (
    <>
      <TextField {...p} path="id" label="Name" placeholder="shop/cart" isFixed={!p.isNew} isFirst={p.isNew} hint={p.isNew ? "Lower-case letters, digits and hyphens. Use a slash to put the app in a group." : undefined} />
      <Image {...p} />
      <TextField {...p} path="cmd" label="Command" isLong placeholder={has("container.docker") ? "The image's default command" : "while sleep 1; do date; done"} />
      <div className="row">
        {p.definition.everyHost !== true && <NumberField {...p} path="instances" label="Instances" standard={1} />}
        <NumberField {...p} path="cpus" label="CPUs" standard={1} />
        <NumberField {...p} path="mem" label="Memory" unit="MB" standard={128} />
      </div>
      <Presence {...p} path="everyHost" label="Run one instance on every matching host" value />
      <Section title="Ports" isOpen={has("portDefinitions") || has("container.portMappings") || isAt("/portDefinitions", "/container/portMappings")}><Ports {...p} /></Section>
      <Section title="Addresses" isOpen={has("expose") || isAt("/expose")}><Addresses {...p} /></Section>
      <Section title="Environment" isOpen={has("env") || isAt("/env")}><PairsField {...p} path="env" label="Environment variables" names="NAME" values="value" /></Section>
      <Section title="Health checks" isOpen={has("healthChecks") || isAt("/healthChecks")}><Checks {...p} /></Section>
      <Section title="Volumes" isOpen={has("container.volumes") || isAt("/container/volumes")}><Volumes {...p} /></Section>
      <Section title="Files" isOpen={has("files") || has("fetch") || isAt("/files", "/fetch")}><GivenFiles {...p} /><Fetched {...p} /></Section>
      <Section title="Constraints" isOpen={has("constraints") || isAt("/constraints")}><Constraints {...p} /></Section>
      <Section title="Upgrade strategy" isOpen={isAt("/upgradeStrategy")}><Upgrade {...p} /></Section>
      <Section title="Releases" isOpen={has("release") || isAt("/release")}><Release {...p} /></Section>
      <Section title="Labels" isOpen={has("labels") || isAt("/labels")}><PairsField {...p} path="labels" label="Labels" names="name" values="value" /></Section>
    </>
  );
}
