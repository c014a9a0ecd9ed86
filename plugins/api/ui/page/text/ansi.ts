/* Programs colour their output with escape sequences. Colours and bold text are kept, and all
 * other sequences disappear. */

export interface Span {
  text: string;
  style: string;
}

const SEQUENCE = /\x1b(?:\[([0-9;?]*)([A-Za-z])|\][^\x07\x1b]*(?:\x07|\x1b\\)|[()][A-Z0-9]|[=>])/g;

function applyCode(style: Set<string>, code: number): void {
  const isColour = (code >= 30 && code <= 37) || (code >= 90 && code <= 97);
  if (code === 0 || isColour || code === 39) {
    [...style].filter((name) => code === 0 || name.startsWith("c")).forEach((name) => style.delete(name));
  }
  if (code === 1) style.add("b");
  if (code === 22) style.delete("b");
  if (isColour) style.add(`c${code % 10}`);
}

/* The codes 38, 48 and 58 choose a colour with further numbers: "5;INDEX" or "2;RED;GREEN;BLUE". The page has no such
 * colours. So these numbers are skipped. Code 38 would set the colour of the text, so the page treats it like code 39, which selects the default colour. */
function applyCodes(style: Set<string>, codes: number[]): void {
  for (let i = 0; i < codes.length; i++) {
    const code = codes[i] ?? 0;
    applyCode(style, code === 38 ? 39 : code);
    if (code === 38 || code === 48 || code === 58) i += codes[i + 1] === 2 ? 4 : 2;
  }
}

/* Split a line into styled spans. Progress bars use a carriage return to overwrite the
 * line, so only the last version of the line is kept. */
export function spansOf(line: string): Span[] {
  const text = line.replace(/\r+$/, "").replace(/^.*\r/, "");
  if (!text.includes("\x1b")) return [{ text, style: "" }];
  const spans: Span[] = [];
  const style = new Set<string>();
  let from = 0;
  const push = (to: number) => to > from && spans.push({ text: text.slice(from, to), style: [...style].join(" ") });
  for (const found of text.matchAll(SEQUENCE)) {
    push(found.index ?? 0);
    from = (found.index ?? 0) + found[0].length;
    if (found[2] === "m") applyCodes(style, (found[1] || "0").split(";").map(Number));
  }
  push(text.length);
  return spans;
}
