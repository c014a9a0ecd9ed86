/* Fields of the form. Each field shows the errors that the server has reported for its
 * member. */
import { type ReactNode, useId, useLayoutEffect, useState } from "react";
import type { Definition } from "../../data/types";
import { sentence } from "../../text/format";
import { lacksSubject } from "../../text/wording";
import { member, type Problem, problemsAt, withMember } from "./members";

export interface FormProps {
  definition: Definition;
  problems: readonly Problem[];
  onChange: (next: Definition) => void;
}

interface FieldProps extends FormProps {
  path: string;
  label: string;
  hint?: ReactNode;
}

function Field({ id, p, children }: { id: string; p: FieldProps; children: ReactNode }) {
  const found = problemsAt(p.problems, p.path);
  return (
    <div className={`field ${found.length > 0 ? "wrong" : ""}`}>
      <label htmlFor={id}>{p.label}</label>
      {children}
      {found.map((one) => <p key={one.path + one.text} className="problem" id={`${id}-problem`}>{sentence(lacksSubject(one.text) ? `This value ${one.text}` : one.text)}</p>)}
      {p.hint && found.length === 0 && <p className="hint">{p.hint}</p>}
    </div>
  );
}

export function TextField(p: FieldProps & { isLong?: boolean; isFixed?: boolean; placeholder?: string; isFirst?: boolean }) {
  const id = useId();
  const value = member(p.definition, p.path);
  const common = {
    id,
    className: "mono",
    value: typeof value === "string" ? value : "",
    placeholder: p.placeholder,
    readOnly: p.isFixed,
    autoFocus: p.isFirst,
    spellCheck: false,
    "aria-invalid": problemsAt(p.problems, p.path).length > 0,
    onChange: (e: { target: { value: string } }) => p.onChange(withMember(p.definition, p.path, e.target.value === "" ? undefined : e.target.value)),
  };
  return <Field id={id} p={p}>{p.isLong ? <textarea rows={Math.min(Math.max(common.value.split("\n").length, 3), 16)} {...common} /> : <input type="text" autoComplete="off" {...common} />}</Field>;
}

export function NumberField(p: FieldProps & { unit?: string; standard?: number }) {
  const id = useId();
  const value = member(p.definition, p.path);
  const [text, setText] = useState("");
  /* Keep the text that the user typed as long as it means the same number: "0." must not
   * become "0". This is a layout effect, so that the form never shows an older number
   * than the JSON. */
  useLayoutEffect(() => setText((old) => (old !== "" && Number(old) === value ? old : typeof value === "number" || typeof value === "string" ? String(value) : "")), [value]);
  const change = (next: string) => {
    setText(next);
    const number = Number(next.replace(",", "."));
    /* Text that is not a number is sent to the server unchanged. The server then reports
     * what is wrong. */
    p.onChange(withMember(p.definition, p.path, next === "" ? undefined : Number.isFinite(number) ? number : next));
  };
  return (
    <Field id={id} p={p}>
      <span className="unit">
        <input id={id} type="text" inputMode="decimal" autoComplete="off" value={text} placeholder={p.standard === undefined ? undefined : String(p.standard)} aria-invalid={problemsAt(p.problems, p.path).length > 0} onChange={(e) => change(e.target.value)} />
        {p.unit}
      </span>
    </Field>
  );
}

/* One of several values, each with its text. A value that is not among them stays a choice. */
export function Choice({ label, value: given, choices, onChange }: { label: string; value: unknown; choices: [string, string][]; onChange: (value: string) => void }) {
  const id = useId();
  const value = typeof given === "string" ? given : JSON.stringify(given);
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <select id={id} value={value} onChange={(e) => onChange(e.target.value)}>
        {choices.map(([choice, text]) => <option key={choice} value={choice}>{text}</option>)}
        {!choices.some(([choice]) => choice === value) && <option>{value}</option>}
      </select>
    </div>
  );
}

export function Switch(p: FieldProps & { standard: boolean }) {
  return (
    <label className="check">
      <input type="checkbox" checked={Boolean(member(p.definition, p.path) ?? p.standard)} onChange={(e) => p.onChange(withMember(p.definition, p.path, e.target.checked))} /> {p.label}
    </label>
  );
}

type Pair = [string, string];

/* Names and values, such as labels. Values that are not strings, such as secrets, are
 * neither shown nor changed. */
export function PairsField(p: FieldProps & { names: string; values: string }) {
  const id = useId();
  const object = (member(p.definition, p.path) ?? {}) as Record<string, unknown>;
  const [pairs, setPairs] = useState<Pair[]>([]);
  const others = Object.fromEntries(Object.entries(object).filter(([, value]) => typeof value !== "string"));
  const toObject = (list: Pair[]) => ({ ...others, ...Object.fromEntries(list.filter(([key]) => key !== "")) });
  /* Update the rows when the definition changes elsewhere, for example in the JSON
   * editor. Rows without a name exist only in the form, so the comparison ignores
   * them. */
  const text = JSON.stringify(object);
  useLayoutEffect(() => {
    if (JSON.stringify(toObject(pairs)) !== text) {
      setPairs(Object.entries(object).filter((pair): pair is Pair => typeof pair[1] === "string"));
    }
    // eslint-disable-next-line react-hooks/exhaustive-deps -- changes of the form itself must not run this
  }, [text]);
  const change = (next: Pair[]) => {
    setPairs(next);
    const value = toObject(next);
    p.onChange(withMember(p.definition, p.path, Object.keys(value).length === 0 && Object.keys(object).length === 0 ? undefined : value));
  };
  const set = (n: number, part: 0 | 1, text: string) => change(pairs.map((pair, k) => (k === n ? (part === 0 ? [text, pair[1]] : [pair[0], text]) : pair)));
  return (
    <Field id={id} p={p}>
      {pairs.map(([key, value], n) => (
        <span className="pair" key={n}>
          <input type="text" className="mono" aria-label={`${p.names} ${n + 1}`} placeholder={p.names} autoComplete="off" spellCheck={false} value={key} onChange={(e) => set(n, 0, e.target.value)} />
          <input type="text" className={p.path === "env" && value !== "" ? "mono variable" : "mono"} aria-label={`${p.values} ${n + 1}`} placeholder={p.values} autoComplete="off" spellCheck={false} value={value} onChange={(e) => set(n, 1, e.target.value)} />
          <button type="button" className="quiet" aria-label={`Remove ${key || "this row"}`} onClick={() => change(pairs.filter((_, k) => k !== n))}>×</button>
        </span>
      ))}
      <button id={id} type="button" className="quiet" onClick={() => setPairs([...pairs, ["", ""]])}>Add</button>
    </Field>
  );
}
