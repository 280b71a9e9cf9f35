// One recorded decision, explained by the grants of its version and its time.

import { useRead } from "../../api/queries";
import { scopeReference } from "../../api/references";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { usePermissions } from "../../components/catalog";
import { State, stateOfGrant } from "../../components/decisions";
import { Facts, Heading, Resource, Section, Table } from "../../components/layout";
import { grantContent, onScope, ScopeLink, SubjectLink, userName } from "../../components/names";
import { Note } from "../../components/states";
import { exactTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link, useSegments } from "../../shell/address";
import { AsDecided } from "../Why";
import { callerText, type Recorded, sourceText, timesText } from "./words";

/** A list, or all permissions of a user, has no single verdict. */
function SeveralAnswers({ recorded, grants, grant_count }: Schema<"RecordedExplanation">) {
  const { describe } = usePermissions();
  const user = userName(recorded.user);
  const title = recorded.permission
    ? t("Where did {user} have “{permission}”?", { user, permission: describe(recorded.permission) })
    : t("What could {user} do {where}?", { user, where: recorded.scope ? onScope(recorded.scope) : "" });
  return (
    <div className="sec">
      <Heading title={title} />
      <p className="because">{t("The individual answers are not recorded. These grants could have decided them.")}</p>
      <Section title={t("Grants")}>
        {grant_count > grants.length && (
          <Note icon="warn">{t("{shown} of {total} are listed.", { shown: grants.length, total: grant_count })}</Note>
        )}
        <Table
          label={t("Grants")}
          rows={grants}
          rowKey={(grant) => grant.id}
          empty={t("No grant applied.")}
          columns={[
            { head: t("To"), cell: (grant) => <SubjectLink subject={grant.subject} /> },
            { head: t("On"), cell: (grant) => <ScopeLink scope={grant.scope} /> },
            { head: t("Effect"), cell: (grant) => <State state={stateOfGrant(grant)} /> },
            { head: t("What"), cell: (grant) => grantContent(grant, describe) },
          ]}
        />
      </Section>
    </div>
  );
}

function Moment({ at, user, permission, scope, unregistered_object }: Recorded) {
  const askNow = permission && scope && !unregistered_object && (
    <Link className="btn" to={address("/why", { user: user.id, permission, object: scopeReference(scope) })}>
      {t("Ask the same now")}
    </Link>
  );
  return (
    <Note icon="clock" action={askNow}>
      <strong>{t("As it was decided on {time}.", { time: exactTime(at) })}</strong>{" "}
      {t("The grants may have changed since.")}
    </Note>
  );
}

function RecordedFacts(recorded: Recorded) {
  return (
    <Section title={t("What was recorded")}>
      <Facts
        facts={[
          [t("Caller"), `${callerText(recorded)}, ${sourceText(recorded)}`],
          [t("How often"), timesText(recorded.count)],
          [t("Last asked"), exactTime(recorded.last_at)],
          [t("Policy version"), String(recorded.policy_version)],
          [t("Hash of that version"), <code>{recorded.policy_hash}</code>],
        ]}
      />
    </Section>
  );
}

export function DecisionPage() {
  const { id = "" } = useSegments();
  return (
    <Resource title={t("Decision")} query={useRead(get("/decisions/{id}", { path: { id } }))}>
      {(it) => (
        <>
          <Moment {...it.recorded} />
          {it.explanation ? (
            <AsDecided
              explanation={it.explanation}
              user={it.recorded.user}
              unregistered={it.recorded.unregistered_object}
            />
          ) : (
            <SeveralAnswers {...it} />
          )}
          <RecordedFacts {...it.recorded} />
        </>
      )}
    </Resource>
  );
}
