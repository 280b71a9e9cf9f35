// Adds the styles that come in the file of the screens, so that the first load does without them.

import changes from "../screens/history/changes.css?inline";
import modules from "../screens/modules/screens.css?inline";
import timeline from "../screens/periods/timeline.css?inline";
import reports from "./reports.css?inline";

const sheet = new CSSStyleSheet();
sheet.replaceSync([modules, changes, timeline, reports].join("\n"));
document.adoptedStyleSheets.push(sheet);
