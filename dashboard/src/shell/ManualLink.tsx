// The link from a screen to its section of the manual. It opens another tab, so that no edit is lost.

import { Icon } from "../components/Icon";
import { t } from "../i18n/texts";
import { usePath } from "./address";
import SECTIONS from "./manual.json";

export function ManualLink() {
  const path = usePath();
  // A screen without an entry has the section of the nearest screen above it. Of several entries, the last counts.
  const nearest = Object.entries(SECTIONS).findLast(([screen]) =>
    new RegExp(`^${screen.replace(":id", "[^/]+")}/`).test(`${path}/`),
  );
  return (
    <a className="manual" href={`docs/${nearest?.[1] ?? ""}`} target="_blank" aria-label={t("Help for this screen")}>
      <Icon name="help" />
      <span>{t("Help for this screen")}</span>
    </a>
  );
}
