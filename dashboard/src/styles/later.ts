// Adds the styles that come in the file of the screens, so that the first load does without them.

import application from "../screens/applications/page.css?inline";
import changes from "../screens/history/changes.css?inline";
import modules from "../screens/modules/screens.css?inline";
import people from "../screens/people/people.css?inline";
import breakGlass from "../screens/requests/breakGlass.css?inline";
import timeline from "../screens/periods/timeline.css?inline";
import guidedStart from "./applications.css?inline";
import reports from "./reports.css?inline";

const sheet = new CSSStyleSheet();
sheet.replaceSync([guidedStart, application, modules, changes, timeline, reports, people, breakGlass].join("\n"));
document.adoptedStyleSheets.push(sheet);
