/* The names and values of stored secrets, by the rules of `muster secret set`. */
import type { Secret } from "../data/types";

export const VALUE_MAX_BYTES = 256 * 1024;
export const NAME_RULE = 'Use up to 200 letters, digits, ".", "_", "-" and "/". The path segment ".." is not allowed.';

/* The name under which the secret is stored, or null if `text` is no name. The server checks this
 * too, but a browser resolves ".." in an address, and would send the value to another route. */
export function secretName(text: string): string | null {
  const parts = text.trim().split("/").filter((part) => part !== "" && part !== ".");
  const name = parts.join("/");
  return /^[\w./-]{1,200}$/.test(name) && !parts.includes("..") ? name : null;
}

/* As in mu_text_decode(): UTF-16 needs no mark if the text begins with an ASCII character. */
function encodingOf(bytes: Uint8Array): string {
  const first = bytes.length < 2 ? 0 : bytes[0] * 256 + bytes[1];
  if (first === 0xfeff || (first !== 0 && first < 0x80)) return "utf-16be";
  return first === 0xfffe || (first !== 0 && (first & 0xff) === 0) ? "utf-16le" : "utf-8";
}

/* One line of text loses its line end and its byte-order mark. Everything else stays as it is.
 * cli_secret_trim() has the same rule. */
export function trimmedValue(bytes: Uint8Array): Uint8Array {
  let text: string;
  try {
    text = new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
  } catch {
    return bytes;
  }
  const line = text.replace(/\r?\n$/, "");
  const hasMark = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
  /* Random bytes can look like UTF-16, so that needs a line end as well. */
  const isOneLine = (line !== text || hasMark) && [...line].every((c) => c >= " " || c === "\t");
  return isOneLine ? new TextEncoder().encode(line) : bytes;
}

/* Muster keeps the other kinds for itself. */
export const isUsersOwn = ({ kind = "secret" }: Secret): boolean => kind === "secret" || kind === "variable";

/* "variable DB_PASSWORD" or "secret shop/db". Histories have only the name of a secret, so this repeats plug_project_secret_parse(). */
export function secretTitle(name: string): string {
  const variable = /\/_(?:variables|deployed)\/([^/]+)$/.exec(name);
  return variable === null ? `secret ${name}` : `variable ${variable[1]}`;
}

/* The environment variable that brings a stored variable into a task. */
export const storedVariableIn = (key: string): string | undefined => /^MUSTER_VARIABLE_(.+)$/.exec(key)?.[1];
export const hasStoredVariable = (value: string): boolean => /\{\{stored:\w+\}\}/.test(value);

/* Why these bytes cannot be a variable's value, or "". `muster compose variables set` has the same rules. */
export function variableProblem(value: Uint8Array): string {
  if (value.length === 0) return "A variable cannot be empty.";
  const rule = "A variable must be UTF-8 text of at most 64 KiB.";
  try {
    new TextDecoder("utf-8", { fatal: true }).decode(value);
  } catch {
    return rule;
  }
  return value.length > 64 * 1024 || value.includes(0) ? rule : "";
}
