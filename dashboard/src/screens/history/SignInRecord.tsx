// The sign-ins and failures of all users.

import { SelectFilter, UserFilter } from "../../components/filters";
import { t } from "../../i18n/texts";
import { useAddress } from "../../shell/address";
import { OUTCOMES, SignIns } from "../people/SignIns";
import { HistoryHeading } from "./HistoryHeading";

const isOutcome = (text = ""): text is keyof typeof OUTCOMES => Object.hasOwn(OUTCOMES, text);

export function SignInRecord() {
  const [{ user, outcome: wanted }, setAddress] = useAddress();
  const outcome = isOutcome(wanted) ? wanted : undefined;
  return (
    <>
      <HistoryHeading title={t("Sign-ins")} />
      <div className="filters">
        <UserFilter label={t("Person")} value={user} onChange={(user) => setAddress({ user })} />
        <SelectFilter
          label={t("Result")}
          options={{ "": t("Everything"), ...OUTCOMES }}
          value={outcome}
          onChange={(outcome) => setAddress({ outcome })}
        />
      </div>
      <SignIns of={{ user, outcome }} />
    </>
  );
}
