// SPDX-FileCopyrightText: The Agora authors
// SPDX-License-Identifier: Apache-2.0
import js from "@eslint/js";
import typescript from "typescript-eslint";

export default [
  js.configs.recommended,
  ...typescript.configs.strict,
  {
    rules: {
      "curly": "error",
      "eqeqeq": "error",
      "max-len": ["error", 80],
      "max-lines": ["error", 500],
      "quotes": ["error", "double", {avoidEscape: true}],
      "semi": "error",
      // Users' text stays text.
      "no-restricted-syntax": [
        "error",
        "JSXAttribute[name.name='dangerouslySetInnerHTML']",
        "MemberExpression[property.name=/HTML$/]",
      ],
    },
  },
];
