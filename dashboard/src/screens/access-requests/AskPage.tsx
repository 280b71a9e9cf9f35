// Where a refused user arrives from a gateway, and where one chooses an object to ask for.

import { useRead } from "../../api/queries";
import { post } from "../../api/requests";
import { dialog } from "../../changes/feedback";
import { useObjects } from "../../components/choices";
import { Heading } from "../../components/layout";
import { objectName, objectPage } from "../../components/names";
import { Picker } from "../../components/Picker";
import { Loaded } from "../../components/states";
import { t } from "../../i18n/texts";
import { Link, useAddress } from "../../shell/address";
import { CanAskFor } from "../requests/CanAskFor";
import { AskDialog, AskForAccess, useRequestOptions, type Wanted } from "./AskDialog";

function Refused(wanted: Wanted) {
  const { object, permission } = wanted;
  const options = useRequestOptions(wanted);
  const check = useRead(permission !== undefined && post("/check", { body: { object, permission } }));
  return (
    <Loaded query={options}>
      {(found) => {
        const place = found.object ? objectName(found.object) : object;
        const action = found.permissions.find((it) => it.key === permission)?.description ?? permission;
        const isAllowed = check.data?.allowed === true;
        return (
          <>
            <p className="because">
              {!action && place}
              {action &&
                isAllowed &&
                t("You have “{action}” on {object} now. Go back, and try again.", { action, object: place })}
              {action && !isAllowed && t("You need “{action}” on {object}.", { action, object: place })}
            </p>
            <p className="actions actions--start">
              {!isAllowed && <AskForAccess {...wanted} main />}
              {found.object && (
                <Link className="btn" to={objectPage(found.object)}>
                  {t("What you may do")}
                </Link>
              )}
            </p>
          </>
        );
      }}
    </Loaded>
  );
}

export function AskPage() {
  const [{ object, permission }] = useAddress();
  return (
    <>
      <Heading title={t("Ask for access")} />
      {!permission && (
        <div className="filters">
          <Picker
            label={t("Object")}
            placeholder={t("Type a name.")}
            useChoices={useObjects}
            value={undefined}
            onChange={(choice) => choice && dialog.set(<AskDialog object={choice.id} />)}
          />
        </div>
      )}
      {object ? (
        <Refused object={object} permission={permission} />
      ) : (
        <p className="hint">{t("For an object that you can't see, open a link to it, and ask there.")}</p>
      )}
      <CanAskFor />
    </>
  );
}
