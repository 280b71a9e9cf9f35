// What the screens of access reviews share with the first script.

import { useAll } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { Schema } from "../../api/types";

export type Review = Schema<"AccessReview">;
export type Item = Schema<"ReviewItem">;

export const reviewPage = ({ id }: Review) => `/reviews/${id}`;

/** Whether an item is probably not needed. A deny that refused nothing still protects, so it is not. */
export const isDoubtful = ({ lifts_deny, subject_inactive, last_use }: Item) =>
  !lifts_deny && (subject_inactive === true || last_use?.state === "unused");

export const answerRequest = ({ id }: Review, body: Schema<"AccessReviewAnswers">) =>
  post("/access-reviews/{id}/answers", { path: { id }, body });

/** Reads the open reviews with an item that waits for the caller. */
export function useWaitingReviews() {
  const {
    data = [],
    isLoading,
    error,
  } = useAll((cursor) => get("/access-reviews", { query: { state: "open", cursor, limit: 100 } }));
  return { reviews: data.filter((it) => it.counts.waiting_for_you > 0), isLoading, error };
}
