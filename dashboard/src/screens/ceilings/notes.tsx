// What other screens say about ceilings.

import type { CharterObject, Schema } from "../../api/types";
import { few } from "../../changes/summaryWords";
import { usePermissions } from "../../components/catalog";
import { Section } from "../../components/layout";
import { Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { CEILINGS_PAGE, sentenceOf } from "./words";

/** The reason of a capped decision. A user who may not see a ceiling learns none of its groups. */
export function CappedBecause({ explanation, object }: { explanation: Schema<"Explanation">; object?: CharterObject }) {
  const { describe } = usePermissions(object);
  const { ceilings = [], decision, decision_without_ceilings } = explanation;
  const hidden = (decision.ceilings?.length ?? 0) - ceilings.length;
  return (
    <>
      {t("A ceiling forbids it.")}{" "}
      {ceilings.map((ceiling) => (
        <span key={ceiling.id}>
          <Link className="marked" to={CEILINGS_PAGE}>
            {sentenceOf(ceiling, describe)}
          </Link>
          {". "}
        </span>
      ))}
      {ceilings.length > 0 && hidden > 0 && t("A ceiling that you may not see also forbids it.")}{" "}
      {decision_without_ceilings?.allowed
        ? t("Without ceilings the answer would be yes.")
        : t("Without ceilings the answer would be no too.")}{" "}
      {t("Another grant or a request would not help.")}
    </>
  );
}

/** Says what a request would not give. */
export function CappedRequest({ request }: { request: { capped_permissions?: string[]; above_ceiling?: boolean } }) {
  const { describe } = usePermissions();
  if (request.above_ceiling)
    return (
      <Note icon="ceiling" alert>
        <strong>{t("No one can approve this: a ceiling forbids it.")}</strong>{" "}
        {t("If an administrator changes the ceiling before the request lapses, it can be approved.")}
      </Note>
    );
  return (
    request.capped_permissions && (
      <Note icon="ceiling">
        {t("Even if the request is approved, a ceiling caps these permissions here or further down: {permissions}.", {
          permissions: few(request.capped_permissions.map(describe)),
        })}
      </Note>
    )
  );
}

export function CeilingsOfReview({ review: { ceilings = [], ceiling_count = 0 } }: { review: Schema<"AccessReview"> }) {
  const { describe } = usePermissions();
  return (
    ceiling_count > 0 && (
      <Section title={t("{count} ceiling was in force|{count} ceilings were in force", { count: ceiling_count })}>
        {ceilings.length < ceiling_count && <p className="small">{t("Only the evidence lists all of them.")}</p>}
        <ul className="lines">
          {ceilings.map((ceiling) => (
            <li key={ceiling.id}>{sentenceOf(ceiling, describe)}</li>
          ))}
        </ul>
      </Section>
    )
  );
}
