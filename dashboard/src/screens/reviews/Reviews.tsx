// The access reviews that the caller has a part in, and the start of a new one.

import type { ReactNode } from "react";
import { usePages } from "../../api/queries";
import { get, post } from "../../api/requests";
import { Change } from "../../changes/Change";
import { ChoiceField } from "../../components/ChoiceField";
import { useScopes } from "../../components/choices";
import { CheckField, Field } from "../../components/form";
import { useNow } from "../../components/hooks";
import { Heading, PagedTable, Tabs } from "../../components/layout";
import { scopeName, userName } from "../../components/names";
import { PickerField } from "../../components/PickerField";
import { DAY_MILLISECONDS, fromLocalInput, shortTime, toLocalInput } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link, useGoTo } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { type Review, reviewPage } from "./review";
import { dateText } from "./words";

const USUAL_DAYS = 14;
const END_OF_WORK_HOUR = 18;

export function ReviewsHeading({ title, children }: { title: string; children?: ReactNode }) {
  const tabs: [string, string][] = [
    ["/reviews", t("Access reviews")],
    ["/findings", t("Findings")],
  ];
  return (
    <>
      <Heading title={title}>{children}</Heading>
      {useCaller().can("core.audit.read") && <Tabs label={t("Reviews")} tabs={tabs} />}
    </>
  );
}

export function Progress({ review }: { review: Review }) {
  const { items: total, open, unanswered } = review.counts;
  const done = total - open - unanswered;
  const text = t("{done} of {total} done", { done, total });
  return (
    <div className="tally">
      <b>{text}</b> <span>{dateText(review)}</span>
      <progress max={total} value={done} aria-label={text} />
    </div>
  );
}

function StartFields() {
  const atTheDate = [
    { id: "list", name: t("It stays"), about: t("It is reported as not reviewed.") },
    { id: "revoke", name: t("It is revoked"), about: t("Only allows, in your name, as far as you then may.") },
  ];
  return (
    <>
      <Field name="name" label={t("Name")} maxLength={200} />
      <PickerField
        name="scope"
        label={t("Scope")}
        hint={t("A folder, an object, or the whole platform.")}
        useChoices={useScopes}
      />
      <Field name="due_at" type="datetime-local" label={t("Due")} />
      <CheckField name="only_changed" label={t("Only what changed since its last review")} />
      <CheckField name="only_scope" label={t("Leave out what is granted below the scope")} />
      <ChoiceField name="unanswered" label={t("What has no answer by then")} choices={atTheDate} />
    </>
  );
}

function Start() {
  const goTo = useGoTo();
  const due = new Date(useNow() + USUAL_DAYS * DAY_MILLISECONDS).setHours(END_OF_WORK_HOUR, 0);
  return (
    <Change
      main
      label={t("Start a review")}
      title={t("Start a review")}
      submit={t("Start the review")}
      done={t("The access review has started.")}
      preview="none"
      withoutReason
      required={["name", "scope", "due_at"]}
      initial={{ due_at: toLocalInput(due) }}
      fields={<StartFields />}
      request={(values) =>
        post("/access-reviews", {
          body: {
            name: values.name,
            scope: values.scope,
            due_at: fromLocalInput(values.due_at),
            only_changed: !!values.only_changed,
            only_scope: !!values.only_scope,
            revoke_unanswered: values.unanswered === "revoke",
          },
        })
      }
      onDone={(review) => goTo(reviewPage(review))}
    />
  );
}

function Name({ review }: { review: Review }) {
  const count = review.counts.waiting_for_you;
  return (
    <>
      <Link to={reviewPage(review)}>{review.name}</Link>
      {count > 0 && (
        <small>{t("{count} item waits for your decision|{count} items wait for your decision", { count })}</small>
      )}
    </>
  );
}

export function Reviews() {
  const caller = useCaller();
  const seesAll = caller.can("core.audit.read");
  const query = usePages((cursor) => get("/access-reviews", { query: { cursor } }));
  return (
    <>
      <ReviewsHeading title={t("Access reviews")}>{caller.administrator && <Start />}</ReviewsHeading>
      <p className="intro">
        {t("Owners keep or revoke each grant, membership and eligibility by a date. No one reviews their own.")}{" "}
        {!seesAll && t("Only the items that you may see are counted.")}
      </p>
      <PagedTable
        label={t("Access reviews")}
        query={query}
        rowKey={(it) => it.id}
        isMarked={(it) => it.counts.waiting_for_you > 0}
        empty={seesAll ? t("No review has been started yet.") : t("No review has an item that you may see.")}
        columns={[
          { head: t("Name"), cell: (it) => <Name review={it} /> },
          { head: t("Scope"), cell: (it) => scopeName(it.scope) },
          { head: t("Started"), cell: (it) => `${shortTime(it.started_at)}, ${userName(it.started_by)}` },
          { head: t("Progress"), cell: (it) => <Progress review={it} /> },
        ]}
      />
    </>
  );
}
