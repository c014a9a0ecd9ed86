/* Hides the values of variables, because they are often passwords. */
export const HIDDEN = "••••••";

const VARIABLE = /(^|\.)(env|environment)\./;
/* A variable that is a secret has only that secret's name. */
const SECRET_NAME = /(^|\.)(env|environment)\.[^.]+\.secret$/;
/* Docker's parameter `env`. A difference does not have the parameter's key. */
const PARAMETER = /(^|\.)parameters\[\d+\]\.value$/;

/* A copy of a definition, or of its part at `member`, such as "containers[0].environment". */
export function withoutValues<T>(value: T, member = ""): T {
  const hide = (part: unknown, at: string): unknown => {
    if (Array.isArray(part)) return part.map((item, n) => hide(item, `${at}[${n}]`));
    if (typeof part === "object" && part !== null) {
      const { key } = part as { key?: unknown };
      if (PARAMETER.test(`${at}.value`) && key !== "env" && key !== "e") return part;
      return Object.fromEntries(Object.entries(part).map(([name, item]) => [name, hide(item, `${at}.${name}`)]));
    }
    if (part === undefined || part === null || part === "") return part;
    if (VARIABLE.test(at) && !SECRET_NAME.test(at)) return HIDDEN;
    const end = typeof part === "string" && PARAMETER.test(at) ? part.indexOf("=") + 1 : 0;
    return end > 0 ? (part as string).slice(0, end) + HIDDEN : part;
  };
  return hide(value, member) as T;
}

export const hasValues = (definition: unknown): boolean => JSON.stringify(withoutValues(definition)) !== JSON.stringify(definition);
