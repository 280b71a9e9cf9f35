// The dialog that moves the end of a grant.

import { changeGrants, reissue } from "../api/grants";
import type { CharterObject, Grant } from "../api/types";
import { Change } from "../changes/Change";
import { fromLocalInput, shortTime, toLocalInput } from "../i18n/format";
import { t } from "../i18n/texts";
import { usePermissions } from "./catalog";
import { Field } from "./form";
import { DenyMark, grantSummary, isDeny } from "./grantWords";
import { ManagedWarning } from "./managedGrants";
import { grantContent, scopeName, subjectName } from "./names";

/** Says in a dialog which grant it changes. */
export function About({ grant, object }: { grant: Grant; object?: CharterObject }) {
  const { describe } = usePermissions(object);
  return (
    <>
      <p>
        <DenyMark grant={grant} />
        {`${subjectName(grant.subject)}, ${grantContent(grant, describe)}, ${scopeName(grant.scope)}`}
      </p>
      {isDeny(grant) && <p>{t("When a deny ends, other grants decide again, and may allow it.")}</p>}
      <ManagedWarning grant={grant} object={object} />
    </>
  );
}

export function ChangeEnd({ grant, object }: { grant: Grant; object?: CharterObject }) {
  const summary = grantSummary(grant, usePermissions(object).describe);
  return (
    <Change
      label={t("Change end")}
      of={summary}
      title={isDeny(grant) ? t("Change the end of a deny") : t("Change the end of a grant")}
      about={<About grant={grant} object={object} />}
      done={isDeny(grant) ? t("The end of the deny is changed.") : t("The end of the grant is changed.")}
      object={object}
      required={grant.expires_at ? [] : ["expires_at"]}
      initial={{ expires_at: grant.expires_at ? toLocalInput(Date.parse(grant.expires_at) + 7 * 86_400_000) : "" }}
      fields={
        <Field
          name="expires_at"
          type="datetime-local"
          label={t("Ends")}
          hint={
            grant.expires_at &&
            t("Now it ends on {time}. Leave this empty for no end.", { time: shortTime(grant.expires_at) })
          }
        />
      }
      request={({ expires_at }) =>
        changeGrants([{ ...reissue(grant), expires_at: fromLocalInput(expires_at) }], [grant]).request
      }
      inverse={changeGrants([], [grant]).inverse}
    />
  );
}
