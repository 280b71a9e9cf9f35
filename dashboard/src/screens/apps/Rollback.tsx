// The dialog of a rollback. It makes exactly the switch that it has shown, or none.

import { useQuery } from "@tanstack/react-query";
import { queryOf } from "../../api/queries";
import { post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { ChangeDialog } from "../../changes/Change";
import { CheckField } from "../../components/form";
import { asSentence, ErrorText, Loading, Note } from "../../components/states";
import { rich, t } from "../../i18n/texts";
import { appPath } from "./app";
import { DifferenceTable } from "./Differences";

type Plan = Schema<"DeployResult">;

const OUTDATED = t("The app has changed since this preview. Close the dialog, and open it again.");

const reopens = (plan: Plan) => plan.differences.some((it) => it.reopens);

function Preview({ plan }: { plan: Plan }) {
  return (
    <>
      <p>
        {rich("Version {to} replaces {from}.", { to: <code>{plan.version}</code>, from: <code>{plan.previous}</code> })}
      </p>
      <DifferenceTable differences={plan.differences} />
      {plan.warnings.map(({ text }) => (
        <Note key={text} icon="warn">
          {asSentence(text)}
        </Note>
      ))}
      {reopens(plan) && (
        <CheckField name="allow_reopen" label={t("Admit requests that the current access rules refuse")} />
      )}
    </>
  );
}

export function Rollback({ name }: { name: string }) {
  const rollback = (body: Schema<"RollbackRequest">) =>
    post("/apps/{tenant}/{app}/rollback", { path: appPath(name), body });
  // No live update replaces the plan: the user may have agreed to it already. After another switch, the server refuses.
  const { data: plan, error } = useQuery({
    ...queryOf(rollback({ dry_run: true, allow_reopen: true })),
    staleTime: "static",
    gcTime: 0,
  });
  return (
    <ChangeDialog
      title={t("Roll back {name}", { name })}
      about={t("The code, the access rules and the configuration go back one version. The state of actors stays.")}
      submit={t("Roll back")}
      done={t("The app is rolled back. Its nodes follow at their next heartbeat.")}
      preview="none"
      fields={
        <div className="fields" aria-live="polite">
          {plan ? (
            <Preview plan={plan} />
          ) : error ? (
            <Note icon="warn" alert>
              <ErrorText error={error} />
            </Note>
          ) : (
            <Loading />
          )}
        </div>
      }
      request={({ allow_reopen }) =>
        plan && (allow_reopen || !reopens(plan))
          ? rollback({ expected_sequence: plan.base_sequence, allow_reopen: !!allow_reopen })
          : undefined
      }
      refusals={{ conflict: OUTDATED, reopens: OUTDATED }}
    />
  );
}
