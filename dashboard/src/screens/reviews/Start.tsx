// The start of an access review, with how many items would go to whom.

import { objectReference } from "../../api/references";
import { post } from "../../api/requests";
import type { CharterObject, Schema } from "../../api/types";
import { Change } from "../../changes/Change";
import { usePreview } from "../../changes/Consequences";
import { ChoiceField } from "../../components/ChoiceField";
import { useScopes, useUsers } from "../../components/choices";
import { CheckField, Field, type Values } from "../../components/form";
import { useNow } from "../../components/hooks";
import { userName } from "../../components/names";
import { ManyPickerField, PickerField } from "../../components/PickerField";
import { errorMessage } from "../../components/states";
import { DAY_MILLISECONDS, fromLocalInput, toLocalInput } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useGoTo } from "../../shell/address";
import { reviewPage } from "./review";

const USUAL_DAYS = 14;
const END_OF_WORK_HOUR = 18;

/** Returns the members that decide which items there are, and whom they wait for. */
const selection = (values: Values) => ({
  only_changed: !!values.only_changed,
  only_scope: !!values.only_scope,
  without_memberships: !!values.without_memberships,
  reviewers: values.reviewers?.split("\n"),
});

function loadText({ reviewer, items: count }: Schema<"ReviewerLoad">): string {
  return reviewer
    ? t("{count} for {name}", { count, name: userName(reviewer) })
    : t("{count} without a reviewer", { count });
}

function Loads({ values }: { values: Values }) {
  const { scope, due_at } = values;
  const body = scope && due_at && { name: t("Review"), scope, due_at: fromLocalInput(due_at), ...selection(values) };
  const { result, error, isChecking } = usePreview(body ? post("/access-reviews", { body }) : undefined);
  const loads = result?.reviewers;
  const count = loads?.reduce((sum, load) => sum + load.items, 0) ?? 0;
  return (
    <div className="consequences" aria-live="polite" aria-busy={isChecking}>
      {isChecking && <p className="quiet">{t("Counting the items…")}</p>}
      {error && <p>{errorMessage(error)}</p>}
      {loads && (
        <p>
          <strong>{t("The review has {count} item.|The review has {count} items.", { count })}</strong>{" "}
          {loads.map(loadText).join(", ")}
        </p>
      )}
    </div>
  );
}

function StartFields({ values, hasScope }: { values: Values; hasScope: boolean }) {
  const atTheDate = [
    { id: "list", name: t("It stays"), about: t("It is reported as not reviewed.") },
    {
      id: "revoke",
      name: t("It is revoked"),
      about: t("Only allows are revoked. This happens in your name, if you may still revoke them then."),
    },
  ];
  return (
    <>
      <Field name="name" label={t("Name")} maxLength={200} />
      {!hasScope && (
        <PickerField
          name="scope"
          label={t("Scope")}
          hint={t("A folder, an object, or the whole platform.")}
          useChoices={useScopes}
        />
      )}
      <CheckField name="only_changed" label={t("Only what changed since its last review")} />
      <CheckField name="only_scope" label={t("Leave out what is granted below the scope")} />
      <CheckField name="without_memberships" label={t("Leave out the memberships of groups")} />
      <ManyPickerField
        name="reviewers"
        label={t("Reviewers")}
        hint={t("Reviewers get the items that they may revoke. The other items go to the owners.")}
        useChoices={useUsers}
      />
      <Loads values={values} />
      <Field name="due_at" type="datetime-local" label={t("Due")} />
      <CheckField name="repeats" label={t("Repeat every quarter")} />
      <ChoiceField name="unanswered" label={t("What has no answer by then")} choices={atTheDate} />
    </>
  );
}

/** With a `home`, the review covers that home. */
export function Start({ home }: { home?: CharterObject }) {
  const goTo = useGoTo();
  const due = new Date(useNow() + USUAL_DAYS * DAY_MILLISECONDS).setHours(END_OF_WORK_HOUR, 0);
  return (
    <Change
      main={!home}
      label={t("Start a review")}
      title={t("Start a review")}
      submit={t("Start the review")}
      done={t("The access review has started.")}
      preview="none"
      withoutReason
      required={["name", "scope", "due_at"]}
      initial={{ due_at: toLocalInput(due), ...(home && { scope: objectReference(home) }) }}
      fields={(values) => <StartFields values={values} hasScope={!!home} />}
      request={(values) =>
        post("/access-reviews", {
          body: {
            name: values.name,
            scope: values.scope,
            due_at: fromLocalInput(values.due_at),
            ...selection(values),
            repeats: !!values.repeats,
            revoke_unanswered: values.unanswered === "revoke",
          },
        })
      }
      onDone={(review) => goTo(reviewPage(review))}
    />
  );
}
