// The items of a review as a file. The signed evidence has only ids, and the numbers of the items connect the two.

import { get } from "../../api/requests";
import { usePermissions } from "../../components/catalog";
import { ListExport } from "../../components/ListExport";
import type { FileColumns } from "../../components/reportColumns";
import { t } from "../../i18n/texts";
import { reportTerms } from "./reportTerms";
import type { Item, Review } from "./review";
import { contentOf, holderName, remainingText, termsOf } from "./words";

export function Report({ review }: { review: Review }) {
  const { describe } = usePermissions();
  const columns: FileColumns<Item> = {
    report: "review_items",
    worded: {
      who: holderName,
      // The screen shortens a long list of permissions, and a report must not.
      has: (it) => it.permissions?.map(describe).join("; ") ?? contentOf(it, describe),
      terms: (it) => termsOf(it, String),
      still_has: (it) => it.still_has && remainingText(it.still_has),
    },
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
