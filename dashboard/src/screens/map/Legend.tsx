// What the marks of the map mean.

import { t } from "../../i18n/texts";
import { type AccessMap, lettersOf } from "./cells";

const mark = (classes: string, text = "") => <b className={`mk ${classes}`} aria-hidden="true" data-text={text} />;

export function Legend({ map }: { map: AccessMap }) {
  const roles = [...lettersOf(map)].toSorted(([, a], [, b]) => a.name.localeCompare(b.name));
  return (
    <ul className="legend" aria-label={t("Legend")}>
      {roles.map(([id, { letters, name }]) => (
        <li key={id}>
          {mark("", letters)}
          {name}
        </li>
      ))}
      <li>
        {mark("", "+")}
        {t("Single permissions")}
      </li>
      <li>
        <i className="w1" />
        <i className="w2" />
        <i className="w3" />
        {t("Inherited: little to much")}
      </li>
      <li>
        {mark("mk--deny")}
        {mark("mk--deny mk--some")}
        <i className="dn" />
        {t("Denied: nothing left, some left")}
      </li>
      <li>
        {mark("mk--capped")}
        {t("Capped by a ceiling")}
      </li>
      <li>
        {mark("mk--time")}
        <i className="w2 tm" />
        {t("For a time")}
      </li>
      <li>
        {mark("mk--ask", "?")}
        <i className="ak" />
        {t("Can ask")}
      </li>
      <li>
        <i className="band" />
        {t("Inheritance off")}
      </li>
      <li>
        <u data-text="2" />
        <u className="no" data-text="2" />
        {t("Grants further in")}
      </li>
    </ul>
  );
}
