/* A project's stored variables, by the rules of `muster compose variables`. cli/translate/stored/README.md has the design. */
import type { Secret } from "../data/types";

export type Imported = NonNullable<Secret["env_file"]>;
/* The record of an imported file, and the name of the secret that holds it. */
export interface ImportRecord {
  name: string;
  file: Imported;
}

const LISTS = ["stored", "empty", "local", "omitted", "scoped"] as const;

export const secretOfVariable = (project: string, name: string): string => `${project.slice(1)}/_variables/${name}`;
export const variablesOf = (secrets: Secret[], project: string): Secret[] => secrets.filter(({ variable }) => variable?.project === project);
export const importsOf = (secrets: Secret[], project: string): ImportRecord[] =>
  secrets.flatMap(({ name, env_file: file }) => (file && name.startsWith(`${project.slice(1)}/_env_files/`) ? [{ name, file }] : []));

/* Why a variable cannot have this name, or "". */
export function variableNameProblem(project: string, name: string): string {
  if (!/^[A-Za-z_]\w*$/.test(name)) return "A variable's name has letters, digits and '_', and does not begin with a digit.";
  if (name.length > 128 || secretOfVariable(project, name).length > 200) return "The variable's name is too long.";
  return name.startsWith("COMPOSE_") ? `${name} configures the CLI, so it cannot be stored.` : "";
}

const naming = (imports: ImportRecord[], name: string) => imports.filter(({ file }) => LISTS.some((list) => file[list].includes(name)));

function without(file: Imported, name: string): Imported {
  const lists = Object.fromEntries(LISTS.map((list) => [list, file[list].filter((other) => other !== name)]));
  return { ...file, ...lists, sources: Object.fromEntries(Object.entries(file.sources ?? {}).filter(([other]) => other !== name)) };
}

/* The records that change if the variable is removed, as in verb_import_forget(). */
export const importsAfterRemoval = (imports: ImportRecord[], name: string): ImportRecord[] => naming(imports, name).map((record) => ({ ...record, file: without(record.file, name) }));

/* A new variable joins the only imported file that names it, if it was empty there. verb_import_adopt() has the same rule. */
export function importAfterSet(imports: ImportRecord[], name: string, isNew: boolean): ImportRecord | undefined {
  const [only, ...others] = naming(imports, name);
  if (!isNew || others.length > 0 || !only?.file.empty.includes(name)) return undefined;
  const file = without(only.file, name);
  return { ...only, file: { ...file, stored: [...file.stored, name] } };
}

/* How the imported files limit the effect of a new value. */
export function importNotes(imports: ImportRecord[], name: string, isNew: boolean): string[] {
  const copies = imports.flatMap(({ file }) => Object.entries(file.sources ?? {})).filter(([copy, sources]) => copy !== name && sources.includes(name));
  const stale = copies.map(([copy]) => `${copy} was imported with an earlier value of ${name} in it. Set ${copy} too.`);
  const filled = importAfterSet(imports, name, isNew);
  if (filled) return [...stale, `This value fills the empty ${name} of ${filled.file.path}. If the file still has that line, remove it, because it wins.`];
  return [...stale, ...naming(imports, name).flatMap(({ file: { path, stored, scoped } }) => {
    if (!stored.includes(name)) return [`env_file does not pass this value on, because ${name} was not imported from ${path}. Write it into that file, and import the file.`];
    return scoped.includes(name) ? [`${name} was imported for env_file: ${path}, so \${${name}} does not use it.`] : [];
  })];
}

/* A text of a definition, with its references to stored variables as the Compose file has them. */
export const withVariableNames = (text: string): string =>
  text.replace(/\{\{stored:(\w+)\}\}|\$\{MUSTER_VARIABLE_(\w+)\}|\$MUSTER_VARIABLE_(\w+)/g, (_, ...names: (string | undefined)[]) => `\${${names[0] ?? names[1] ?? names[2]}}`);
