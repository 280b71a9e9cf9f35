// Recommends to an administrator what would protect sign-ins better, until it is done.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { Section } from "../../components/layout";
import { Failure } from "../../components/states";
import { rich, t } from "../../i18n/texts";
import { Link } from "../../shell/address";

const REQUIRE_FACTOR = "--require-factor administrators";
const NO_STEP_UP = "--step-up none";

export function Protection() {
  const { data: protection, error } = useRead(get("/sign-in/protection"));
  if (!protection) return error && <Failure error={error} />;
  const count = protection.administrators_without_factor;
  const lacksStepUp = protection.step_up.length === 0;
  if (count === 0 && protection.require_factor && !lacksStepUp) return null;
  return (
    <Section title={t("Recommended")}>
      <ul className="lines advice">
        {count > 0 && (
          <li>
            {t(
              "{count} administrator signs in with a password alone.|{count} administrators sign in with a password alone.",
              { count },
            )}{" "}
            <Link to="/account">{t("See your own factors")}</Link>
          </li>
        )}
        {!protection.require_factor && (
          <li>
            {rich("Require a second factor: start the server with {option}.", {
              option: <code>{REQUIRE_FACTOR}</code>,
            })}
          </li>
        )}
        {lacksStepUp && (
          <li>
            {rich("Demand a fresh proof for dangerous steps: start the server without {option}.", {
              option: <code>{NO_STEP_UP}</code>,
            })}
          </li>
        )}
      </ul>
    </Section>
  );
}
