// Eligibilities in a view of who has access: a user who may ask for a role is one request away from it.

import type { Schema } from "../api/types";
import { t } from "../i18n/texts";
import { rulesText, target } from "../screens/requests/words";
import { Section, Table } from "./layout";
import { SubjectLink, userName } from "./names";

type Eligibility = Schema<"Eligibility">;

export function conditions({ rules, ended_for }: Eligibility): string {
  const ended = ended_for && t("not for {name}, who set it up and lost the role", { name: userName(ended_for) });
  return [rulesText(rules), ended].filter(Boolean).join("; ");
}

/** Says how many eligibilities a list leaves out. */
export function Unlisted({ hidden, more }: { hidden: number; more: number }) {
  return (
    <>
      {hidden > 0 && (
        <p className="hint">
          {t(
            "There is {count} right to ask for a role that you may not see.|There are {count} rights to ask for a role that you may not see.",
            { count: hidden },
          )}
        </p>
      )}
      {more > 0 && <p className="hint">{t("{count} more are not listed.", { count: more })}</p>}
    </>
  );
}

export function EligibilityTable({ items }: { items: Eligibility[] }) {
  return (
    <Table
      label={t("Who may ask")}
      rows={items}
      rowKey={(it) => it.id}
      empty={t("You can see no one who may ask for a role.")}
      columns={[
        { head: t("Person or group"), cell: (it) => <SubjectLink subject={it.subject} /> },
        { head: t("Role"), cell: target },
        { head: t("Rules"), cell: conditions },
      ]}
    />
  );
}

export function EligibleAccess({ access }: { access?: Schema<"EligibleAccess"> }) {
  if (!access) return null;
  return (
    <Section title={t("Who may ask")}>
      <Unlisted {...access} />
      {access.items.length > 0 && <EligibilityTable items={access.items} />}
    </Section>
  );
}
