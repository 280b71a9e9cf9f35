// One access review: how far it is, its terms, its items, and at the end its evidence.

import { useRead } from "../../api/queries";
import { get, patch, post } from "../../api/requests";
import { Change } from "../../changes/Change";
import { CheckField, Field } from "../../components/form";
import { Heading, Resource } from "../../components/layout";
import { ScopeLink, userName } from "../../components/names";
import { Note } from "../../components/states";
import { fromLocalInput, shortTime, toLocalInput } from "../../i18n/format";
import { rich, t } from "../../i18n/texts";
import { useAddress, useSegments } from "../../shell/address";
import { Evidence } from "./Evidence";
import { Items } from "./Items";
import { useMarks } from "./marks";
import { omissionsOf } from "./reportTerms";
import type { Review } from "./review";
import { Progress } from "./Reviews";
import { CeilingsOfReview } from "../ceilings/notes";

function titleOf({ state, counts, complete, uncounted }: Review): string {
  if (uncounted) return t("Too many items to count");
  const { kept, unanswered, open, waiting_for_you: count } = counts;
  const revoked = counts.revoked + counts.revoked_unanswered;
  if (state === "closed")
    return t("{kept} kept, {revoked} revoked, {unanswered} not reviewed", { kept, revoked, unanswered });
  if (state === "closing") return t("The due date has passed, and the review is closing");
  if (count > 0) return t("{count} item waits for your decision|{count} items wait for your decision", { count });
  if (!complete && counts.answerable > 0)
    return t("You can answer {count} item|You can answer {count} items", { count: counts.answerable });
  if (!complete) return t("Nothing waits for your decision");
  return open > 0
    ? t("{count} item is still open|{count} items are still open", { count: open })
    : t("No item is open");
}

function Terms({ review }: { review: Review }) {
  const atTheDate = review.revoke_unanswered
    ? t("Allows that are still unanswered at the due date are revoked.")
    : t("Items that are left open stay, and are reported as not reviewed.");
  const sentences = [
    ...omissionsOf(review),
    review.first_due_at && t("Its due date was extended from {time}.", { time: shortTime(review.first_due_at) }),
    review.next_start && t("It starts again on {time}.", { time: shortTime(review.next_start) }),
    review.state === "open" && atTheDate,
    review.closed_by && t("{name} closed it.", { name: userName(review.closed_by) }),
  ];
  return (
    <p className="intro">
      {rich("{name}: a review of {scope}, started by {user}.", {
        name: <strong>{review.name}</strong>,
        scope: <ScopeLink scope={review.scope} />,
        user: userName(review.started_by),
      })}{" "}
      {sentences.filter(Boolean).join(" ")}
    </p>
  );
}

function Reschedule({ review }: { review: Review }) {
  const due = toLocalInput(Date.parse(review.due_at));
  return (
    <Change
      label={t("Change the dates")}
      title={t("Change the dates")}
      submit={t("Save")}
      done={t("The dates are changed.")}
      preview="none"
      required={["due_at"]}
      initial={{ due_at: due, repeats: review.next_start }}
      fields={
        <>
          <Field name="due_at" type="datetime-local" label={t("Due")} min={due} />
          <CheckField name="repeats" label={t("Repeat every quarter")} />
        </>
      }
      request={({ due_at, repeats }) =>
        patch("/access-reviews/{id}", {
          path: { id: review.id },
          body: { due_at: due_at === due ? undefined : fromLocalInput(due_at), repeats: !!repeats },
        })
      }
    />
  );
}

function Close({ review: { id, counts }, marked }: { review: Review; marked: number }) {
  const [, setAddress] = useAddress();
  const left = t(
    "{count} open item stays, and is reported as not reviewed.|{count} open items stay, and are reported as not reviewed.",
    { count: counts.open },
  );
  return (
    <Change
      main={counts.open === 0}
      label={t("Close this review")}
      title={t("Close this review")}
      about={
        <>
          {marked > 0 && (
            <Note icon="warn" alert>
              {t("The items that you marked are not revoked yet. Revoke them or remove the marks first.")}
            </Note>
          )}
          {counts.open > 0 && <strong className="marked">{left}</strong>}{" "}
          {t("Closing revokes nothing. You can then export the review's evidence, but can't open the review again.")}
        </>
      }
      done={t("The access review is closed.")}
      preview="none"
      request={() => (marked > 0 ? undefined : post("/access-reviews/{id}/close", { path: { id } }))}
      onDone={() => setAddress({ show: "all", kind: undefined })}
    />
  );
}

function Content({ review }: { review: Review }) {
  const marks = useMarks();
  return (
    <div className="review">
      <Heading title={titleOf(review)}>
        <Progress review={review} />
        {review.can_close && <Reschedule review={review} />}
        {review.can_close && <Close marked={marks.items.length} review={review} />}
      </Heading>
      {!!review.counts.still_have && (
        <Note icon="warn">
          {t(
            "When the review closed, the access of {count} ended or revoked item may have remained.|When the review closed, the access of {count} ended or revoked items may have remained.",
            { count: review.counts.still_have },
          )}
        </Note>
      )}
      <Terms review={review} />
      {review.can_close && !review.sends_reminders && (
        <Note icon="warn">
          {t("This server sends no e-mail. Reviewers see their items when they sign in, so tell them.")}
        </Note>
      )}
      {review.state === "closed" && review.complete && <Evidence review={review} />}
      <Items marks={marks} review={review} />
      <CeilingsOfReview review={review} />
    </div>
  );
}

export function ReviewPage() {
  const { id = "" } = useSegments();
  return (
    <Resource title={t("Access reviews")} query={useRead(get("/access-reviews/{id}", { path: { id } }))}>
      {(review) => <Content key={`${review.id} ${review.state}`} review={review} />}
    </Resource>
  );
}
