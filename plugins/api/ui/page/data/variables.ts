/* Sets, deploys and removes stored variables, with the same requests as `muster compose variables`. */
import { importAfterSet, type ImportRecord, importsAfterRemoval, importsOf, secretOfVariable } from "../text/variables";
import { deleteSecret, putSecret, SECRETS } from "./changes";
import { readAgain } from "./feed";
import { ask, Failed } from "./http";
import { giveOrder, type Order, planOrder, projectUrl } from "./projects";
import { useAnswer } from "./store";
import type { ProjectPage, SecretList, StoredVariable } from "./types";

/* Whether the stored values are deployed. undefined: not known yet. A project that is not deployed has no states. */
export function useVariableStates(project: string): StoredVariable[] | undefined {
  const { data, error } = useAnswer<ProjectPage>(`${projectUrl(project)}?variables=true`);
  return data?.variables ?? (data ?? error ? [] : undefined);
}

export const deployOrder = (names: string[]): Order => ({ action: "variables", variables: names });

/* The list of this moment, so that a dialog that was open for long undoes nobody's import. */
const readSecrets = async () => ((await (await ask(SECRETS)).json()) as SecretList).secrets;

const storeImport = ({ name, file }: ImportRecord) => (file.stored.length === 0 ? deleteSecret(name) : putSecret(name, new TextEncoder().encode(JSON.stringify(file)), "roll=false"));

export async function setVariable(project: string, name: string, value: Uint8Array): Promise<void> {
  const [secrets, secret] = [await readSecrets(), secretOfVariable(project, name)];
  await putSecret(secret, value, "roll=false");
  const record = importAfterSet(importsOf(secrets, project), name, !secrets.some((one) => one.name === secret));
  if (record) await storeImport(record);
  readAgain();
}

/* Follows setVariable(). `cancels`: a deployment that is in the way is stopped. */
export async function deployStored(project: string, name: string, cancels: boolean): Promise<void> {
  const order = deployOrder([name]);
  try {
    await giveOrder(project, order, await planOrder(project, order, false), false, cancels);
  } catch (error) {
    if (error instanceof Failed) error.message = `The value is stored, but its deploy has not been confirmed. ${error.message}`;
    throw error;
  }
}

export async function removeVariable(project: string, name: string): Promise<void> {
  const [secrets, secret] = [await readSecrets(), secretOfVariable(project, name)];
  /* After a failure further down, the next attempt finds only the records. */
  if (secrets.some((one) => one.name === secret)) await deleteSecret(secret);
  for (const record of importsAfterRemoval(importsOf(secrets, project), name)) await storeImport(record);
  readAgain();
}
