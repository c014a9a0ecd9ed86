/* The ESLint configuration for the web page. The script `run` copies this file into the
 * folder where npm has installed the packages that are imported below. */
import { defineConfig } from "eslint/config";
import hooks from "eslint-plugin-react-hooks";
import tseslint from "typescript-eslint";

/* Programs read members, and people read sentences. So no text with two words is searched for. */
const TWO_WORDS = String.raw`/[A-Za-z]{2}[^A-Za-z]* [^A-Za-z]*[A-Za-z]/`;
const SEARCH = ":matches(CallExpression[callee.property.name=/^(startsWith|endsWith|includes|indexOf|lastIndexOf|match|matchAll|search|split|replace|replaceAll)$/], [callee.name=RegExp])";
const searches = [
  `${SEARCH} > Literal.arguments:first-child[value=${TWO_WORDS}]`,
  `${SEARCH} > TemplateLiteral.arguments:first-child > TemplateElement[value.raw=${TWO_WORDS}]`,
  `Literal[regex.pattern=${TWO_WORDS}]`,
  `BinaryExpression[operator=/^[!=]==?$/] > Literal[value=${TWO_WORDS}]`,
  `SwitchCase > Literal.test[value=${TWO_WORDS}]`,
].map((selector) => ({ selector, message: "Read a member, not a sentence. Words that have no field belong in text/wording.ts." }));

export default defineConfig(tseslint.configs.recommendedTypeChecked, hooks.configs.flat.recommended, {
  languageOptions: { parserOptions: { project: process.env.TS_PROJECT } },
  rules: {
    "react-hooks/exhaustive-deps": "error",
    /* Components read the clock while they render. That is safe, because the build does not use React Compiler, which would cache the value. */
    "react-hooks/purity": "off",
    /* Effects reset a component's state when its subject changes. That costs only one more render. */
    "react-hooks/set-state-in-effect": "off",
  },
}, {
  ignores: ["text/wording.ts", "text/commands.ts"],
  rules: { "no-restricted-syntax": ["error", ...searches] },
});
