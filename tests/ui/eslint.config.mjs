/* The ESLint configuration for the web page. The script `run` copies this file into the
 * folder where npm has installed the packages that are imported below. */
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

export default tseslint.config(...tseslint.configs.recommendedTypeChecked, {
  languageOptions: { parserOptions: { project: process.env.TS_PROJECT } },
  plugins: { "react-hooks": hooks },
  rules: { ...hooks.configs.recommended.rules, "react-hooks/exhaustive-deps": "error" },
}, {
  ignores: ["text/wording.ts", "text/commands.ts"],
  rules: { "no-restricted-syntax": ["error", ...searches] },
});
