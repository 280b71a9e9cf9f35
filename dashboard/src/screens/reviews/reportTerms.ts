// What the report of a review says about itself, on paper and in its export.

import { scopeName } from "../../components/names";
import { t } from "../../i18n/texts";
import { periodText } from "../history/span";
import { unknownText } from "../history/unknownText";
import type { Review } from "./review";

export function omissionsOf(review: Review): string[] {
  const sentences = [
    !review.complete && t("Only the items that you may see are counted."),
    review.only_scope && t("What is granted below the scope is left out."),
    review.only_changed && t("This review has only the access that changed since it was last reviewed."),
    review.left_out && t("{count} item is left out.|{count} items are left out.", { count: review.left_out }),
    review.without_memberships && t("The memberships of groups are left out."),
    review.members_unchecked && t("What the members of groups keep, and edits of roles, were not checked."),
    ...(review.unknown ?? []).map(unknownText),
  ];
  return sentences.filter((sentence) => typeof sentence === "string");
}

export function reportTerms(review: Review) {
  return {
    question: t("Is the access in the scope “{scope}” still needed?", { scope: scopeName(review.scope) }),
    period: periodText(review.started_at, review.closed_at ?? review.due_at),
    omissions: [
      ...omissionsOf(review),
      t("Access inherited from above the scope or given after the start, ownership, and running temporary roles."),
    ],
  };
}
