/* The ESLint configuration for the web page. The script `run` copies this file into the
 * folder where npm has installed the packages that are imported below. */
import hooks from "eslint-plugin-react-hooks";
import tseslint from "typescript-eslint";

export default tseslint.config(...tseslint.configs.recommendedTypeChecked, {
  languageOptions: { parserOptions: { project: process.env.TS_PROJECT } },
  plugins: { "react-hooks": hooks },
  rules: { ...hooks.configs.recommended.rules, "react-hooks/exhaustive-deps": "error" },
});
