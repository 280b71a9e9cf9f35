// The package's files are ES modules, so the folder with the CommonJS build needs a manifest that says otherwise.

import { writeFileSync } from "node:fs";

writeFileSync("build/commonjs/package.json", JSON.stringify({ type: "commonjs", sideEffects: false }));
