import js from "@eslint/js";

export default [
  js.configs.recommended,
  {
    rules: {
      "no-undef": "off", // tsc checks this, and it knows the browser's globals.
      "no-shadow": "error",
      "prefer-const": "error",
      eqeqeq: "error",
      "no-nested-ternary": "error",
      "max-lines": ["error", 300],
      "max-lines-per-function": ["error", 60],
    },
  },
];
