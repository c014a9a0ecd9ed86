/* The members of a definition that most apps use, as a form. The JSON editor beside the
 * form has all members. */
import { type FormProps, NumberField, PairsField, TextField } from "./fields";
import { Checks, Ports } from "./lists";
import { afterImageChange, isSet, member, withMember } from "./members";

interface Props extends FormProps {
  isNew: boolean;
}

const MODES: [string, string][] = [
  ["host", "the host's own"],
  ["container/bridge", "a bridge, with mapped ports"],
];

function Image(p: FormProps) {
  const networks = member(p.definition, "networks") as { mode?: string }[] | undefined;
  const mode = networks?.[0]?.mode ?? "host";
  const hasImage = typeof member(p.definition, "container.docker.image") === "string";
  /* Without an image, the server accepts only a MESOS container that has no `docker`. */
  const needsImage = !hasImage && isSet(p.definition.container) && (member(p.definition, "container.type") !== "MESOS" || isSet(member(p.definition, "container.docker")));
  const hint = needsImage ? 'The container has settings that need an image. To run the command directly on a host, remove "container" from the JSON.' : "Leave it empty to run the command directly on a host.";
  return (
    <>
      <TextField {...p} onChange={(next) => p.onChange(afterImageChange(next))} path="container.docker.image" label="Image" placeholder="nginx:1.25" hint={hint} />
      {hasImage && (
        <label className="field">Network
          <select value={mode} onChange={(e) => p.onChange(withMember(p.definition, "networks", [{ mode: e.target.value }]))}>
            {MODES.map(([value, text]) => <option key={value} value={value}>{text}</option>)}
            {!MODES.some(([value]) => value === mode) && <option value={mode}>{mode}</option>}
          </select>
        </label>
      )}
    </>
  );
}

/* A part of the form that stays closed until the user opens it or isOpen is set. */
function Section({ title, isOpen, children }: { title: string; isOpen: boolean; children: React.ReactNode }) {
  return (
    <details open={isOpen || undefined}>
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
      <TextField {...p} path="id" label="Name" placeholder="shop/cart" isFixed={!p.isNew} isFirst={p.isNew} hint={p.isNew ? "Lower-case letters, digits and hyphens. A slash makes a group." : undefined} />
      <Image {...p} />
      <TextField {...p} path="cmd" label="Command" isLong placeholder={has("container") ? "The image's own command" : "while sleep 1; do date; done"} />
      <div className="row">
        <NumberField {...p} path="instances" label="Instances" standard={1} />
        <NumberField {...p} path="cpus" label="CPUs" standard={1} />
        <NumberField {...p} path="mem" label="Memory" unit="MB" standard={128} />
      </div>
      <Section title="Ports" isOpen={has("portDefinitions") || has("container.portMappings") || isAt("/portDefinitions", "/container/portMappings")}><Ports {...p} /></Section>
      <Section title="Environment" isOpen={has("env") || isAt("/env")}><PairsField {...p} path="env" label="Variables" names="NAME" values="value" /></Section>
      <Section title="Health checks" isOpen={has("healthChecks") || isAt("/healthChecks")}><Checks {...p} /></Section>
      <Section title="Labels" isOpen={has("labels") || isAt("/labels")}><PairsField {...p} path="labels" label="Labels" names="name" values="value" /></Section>
    </>
  );
}
