// The items of a review as a file. The signed evidence has only ids, and the numbers of the items connect the two.

import { get } from "../../api/requests";
import { usePermissions } from "../../components/catalog";
import { type ExportColumns, ListExport } from "../../components/ListExport";
import { userName } from "../../components/names";
import { t } from "../../i18n/texts";
import { reportTerms } from "./reportTerms";
import type { Item, Review } from "./review";
import { contentOf, holderName, remainingText, termsOf } from "./words";

export function Report({ review }: { review: Review }) {
  const { describe } = usePermissions();
  const columns: ExportColumns<Item> = {
    item: (it) => it.number,
    who: holderName,
    username: (it) => it.subject.user?.username,
    effect: (it) => it.effect,
    // The screen shortens a long list of permissions, and a report must not.
    has: (it) => it.permissions?.map(describe).join("; ") ?? contentOf(it, describe),
    terms: (it) => termsOf(it, String),
    outcome: (it) => it.state,
    still_has: (it) => it.still_has && remainingText(it.still_has),
    stayed_because: (it) => it.stayed_because,
    answered_by: (it) => it.answer && userName(it.answer.by),
    answered_at: (it) => it.answer?.at,
    answer_note: (it) => it.answer?.note,
    role_grew: (it) => it.role_grew?.toString(),
  };
  return (
    <ListExport
      label={t("Export the report with names")}
      name={`review_${review.name}`}
      {...reportTerms(review)}
      request={(query) => get("/access-reviews/{id}/items", { path: { id: review.id }, query })}
      columns={columns}
    />
  );
}
