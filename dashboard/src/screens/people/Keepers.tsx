// The other users who have opened an account, and the handover that takes the account from them.

import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { User } from "../../api/types";
import { Change } from "../../changes/Change";
import { Field } from "../../components/form";
import { Option } from "../../components/layout";
import { userName } from "../../components/names";
import { Failure, Note } from "../../components/states";
import { rich, t } from "../../i18n/texts";
import { Link, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { NewPassword } from "../sign-in/Entry";
import { AcceptAccounts } from "./AcceptAccounts";

const ACCOUNTS_NAMED = 10;

function HandOver({ user }: { user: User }) {
  const { identity } = user;
  const isPerson = user.kind === "person";
  const needsPassword = isPerson && !identity && user.status !== "invited";
  const checkHint = t(
    "Check with the person that this is theirs. Another user with access to the account may have set it.",
  );
  return (
    <Change
      label={t("Hand over")}
      title={t("Hand over the account of {name}", { name: userName(user) })}
      about={t(
        "The password, tokens, second factors, sessions, links and temporary roles end. Only you remain a keeper.",
      )}
      done={t("The account is handed over.")}
      preview="none"
      required={[...(needsPassword ? ["password"] : []), ...(identity ? ["subject"] : [])]}
      initial={{ email: user.email ?? undefined, subject: identity?.subject }}
      fields={
        <>
          {isPerson && <Field name="email" type="email" label={t("E-mail address")} hint={checkHint} />}
          {identity && <Field name="subject" label={t("Their id at the provider")} hint={checkHint} />}
          {needsPassword && <NewPassword label={t("Password for one sign-in")} />}
        </>
      }
      request={({ email, subject, password }) =>
        post("/users/{id}/handover", {
          path: { id: user.id },
          body: { email, password, identity: identity && subject ? { issuer: identity.issuer, subject } : undefined },
        })
      }
    />
  );
}

export function Keepers({ user, mayEdit }: { user: User; mayEdit: boolean }) {
  const caller = useCaller();
  if (!user.keepers) return null;
  const names = user.keepers.map((keeper) =>
    keeper.trusted ? userName(keeper.user) : t("{name} (not trusted)", { name: userName(keeper.user) }),
  );
  const sentences = [
    names.length > 0
      ? t("These users may be able to sign in as {name}: {names}.", { name: userName(user), names: names.join(", ") })
      : t("No other user has set a way to sign in as {name}.", { name: userName(user) }),
    user.keepers.some((keeper) => !keeper.trusted) &&
      t("The account needs a handover before it gets a privileged permission."),
  ];
  return (
    <Option title={t("Keepers")} about={sentences.filter(Boolean).join(" ")}>
      {mayEdit && caller.can("core.user.vouch") && user.id !== caller.user.id && <HandOver user={user} />}
    </Option>
  );
}

/** A user who has left may still have a way into the accounts that they opened. */
export function StillKept({ user }: { user: User }) {
  const isPast = useMoment() !== undefined;
  const mayAccept = useCaller().can("core.user.vouch");
  const hasLeft = !["active", "invited"].includes(user.status) && !user.integration;
  const isShown = hasLeft && !isPast;
  const query = useRead(isShown && get("/users/{id}/belongings", { path: { id: user.id } }));
  const kept = query.data?.kept_accounts;
  if (isShown && query.error) return <Failure error={query.error} />;
  if (!isShown || !kept?.count) return null;
  const links = kept.items.slice(0, ACCOUNTS_NAMED).map((account, index) => (
    <span key={account.user.id}>
      {index > 0 && ", "}
      <Link to={`/people/${account.user.id}/settings`}>{userName(account.user)}</Link>
      {account.privileged && ` (${t("privileged")})`}
    </span>
  ));
  const accounts = [links, kept.count > ACCOUNTS_NAMED && ", …"];
  const accept = mayAccept && !!kept.acceptable_count && <AcceptAccounts keeper={user} />;
  return (
    <Note icon="warn" action={accept}>
      {kept.privileged_count > 0 && `${t("Their offboarding is incomplete.")} `}
      {rich(
        "They may be able to use these accounts ({count} in all) until each is accepted or handed over: {accounts}",
        {
          count: kept.count,
          accounts,
        },
      )}
    </Note>
  );
}
