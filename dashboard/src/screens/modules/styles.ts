// Adds the styles of the modules' screens. They come in the file of the screens, so the first load does without them.

import rules from "./screens.css?inline";

const sheet = new CSSStyleSheet();
sheet.replaceSync(rules);
document.adoptedStyleSheets.push(sheet);
