import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import typescript from "typescript-eslint";

const PAIRED_DECLARATION = {
  selector: "VariableDeclarator[id.type='ArrayPattern'][init.type='ArrayExpression']",
  message: "Declare each value by itself.",
};

// The runner awaits these itself.
const TEST_CALLS = [{ from: "package", package: "node:test", name: ["test", "describe"] }];

export default defineConfig({ ignores: ["build", "tests/peers"] }, js.configs.recommended, {
  files: ["**/*.ts"],
  extends: [typescript.configs.strictTypeChecked],
  languageOptions: { parserOptions: { projectService: true } },
  rules: {
    "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
    "@typescript-eslint/no-confusing-void-expression": ["error", { ignoreArrowShorthand: true }],
    "@typescript-eslint/no-floating-promises": ["error", { allowForKnownSafeCalls: TEST_CALLS }],
    "no-restricted-syntax": ["error", PAIRED_DECLARATION],
  },
});
