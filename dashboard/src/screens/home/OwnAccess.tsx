// What Home says of the caller beside their grants: how much they reach, their groups, and the way to ask for more.

import type { Schema } from "../../api/types";
import { Option, Section } from "../../components/layout";
import { groupName } from "../../components/names";
import { DAY_MILLISECONDS } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { WEEK_DAYS } from "./waiting";

type Access = Schema<"OwnAccess">;

export function reachOf({ objects: count, objects_exact, items }: Access, now: number): string {
  const isSoon = (end: string | undefined) => Date.parse(end ?? "") < now + WEEK_DAYS * DAY_MILLISECONDS;
  const ending = items.filter((it) => it.effect === "allow" && isSoon(it.expires_at));
  const reach = objects_exact
    ? t("You reach {count} object.|You reach {count} objects.", { count })
    : t("You reach more than {count} objects.", { count });
  const start = count === 0 ? t("You reach no object yet.") : reach;
  if (ending.length === 0) return start;
  return `${start} ${t("{count} grant ends within a week.|{count} grants end within a week.", { count: ending.length })}`;
}

export function AskAnOwner() {
  return (
    <Option title={t("Any role on any object")} about={t("Its owner decides, or another user who can grant it.")}>
      <Link className="btn" to="/requests?ask=1">
        {t("Ask for access")}
      </Link>
    </Option>
  );
}

export function Groups({ groups }: Pick<Access, "groups">) {
  const names = groups.map(groupName).toSorted((a, b) => a.localeCompare(b));
  return (
    <Section title={t("Your groups")}>
      <ul className="lines">
        {names.map((name, index) => (
          <li key={index}>{name}</li>
        ))}
      </ul>
    </Section>
  );
}
