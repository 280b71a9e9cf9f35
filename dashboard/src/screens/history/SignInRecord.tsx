// The sign-ins and failures of all users.

import { UserFilter } from "../../components/filters";
import { t } from "../../i18n/texts";
import { useAddress } from "../../shell/address";
import { OUTCOMES, SignIns } from "../people/SignIns";
import { HistoryHeading } from "./Audit";

const isOutcome = (text = ""): text is keyof typeof OUTCOMES => Object.hasOwn(OUTCOMES, text);

export function SignInRecord() {
  const [{ user, outcome: wanted }, setAddress] = useAddress();
  const outcome = isOutcome(wanted) ? wanted : undefined;
  return (
    <>
      <HistoryHeading title={t("Sign-ins")} />
      <div className="filters">
        <UserFilter label={t("Person")} value={user} onChange={(user) => setAddress({ user })} />
        <label>
          <span className="label">{t("Result")}</span>
          <select className="in" value={outcome ?? ""} onChange={({ target }) => setAddress({ outcome: target.value })}>
            {Object.entries({ "": t("Everything"), ...OUTCOMES }).map(([value, name]) => (
              <option key={value} value={value}>
                {name}
              </option>
            ))}
          </select>
        </label>
      </div>
      <SignIns of={{ user, outcome }} />
    </>
  );
}
