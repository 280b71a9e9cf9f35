// A successor takes the place of a former administrator as the keeper of the accounts that they created.

import { useState } from "react";
import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { User } from "../../api/types";
import { ChangeDialog, DialogButton } from "../../changes/Change";
import { Option } from "../../components/layout";
import { userName } from "../../components/names";
import { Failure, Loaded } from "../../components/states";
import { t } from "../../i18n/texts";

/** Returns what the successor has to check: the names by which a person gets into the account. */
function waysIn({ username, email, identity, privileged }: User): string {
  const parts = [username, email, identity && `${identity.issuer} ${identity.subject}`, privileged && t("privileged")];
  return parts.filter(Boolean).join(" · ");
}

function AcceptDialog({ keeper }: { keeper: User }) {
  const path = { id: keeper.id };
  const query = useRead(get("/users/{id}/acceptable-accounts", { path }));
  const [leftOut, setLeftOut] = useState<string[]>([]);
  const accounts = (query.data?.items ?? []).map((user) => user.id).filter((id) => !leftOut.includes(id));
  const toggle = (id: string) =>
    setLeftOut(leftOut.includes(id) ? leftOut.filter((it) => it !== id) : [...leftOut, id]);
  return (
    <ChangeDialog
      title={t("Accept the accounts that {name} created", { name: userName(keeper) })}
      about={t(
        "You confirm that these accounts are in the right hands, and become their keeper. No password or second factor ends.",
      )}
      submit={t("Accept {count} account|Accept {count} accounts", { count: accounts.length })}
      done={t("The accounts are accepted.")}
      preview="none"
      isWide
      fields={
        <Loaded query={query}>
          {({ items, count }) => (
            <>
              {count > items.length && (
                <p className="small">{t("{shown} of {total}", { shown: items.length, total: count })}</p>
              )}
              <ul className="lines lines--scrolling">
                {items.map((user) => (
                  <li key={user.id}>
                    <label className="tick">
                      <input type="checkbox" checked={!leftOut.includes(user.id)} onChange={() => toggle(user.id)} />
                      <span>
                        {userName(user)} <span className="small">{waysIn(user)}</span>
                      </span>
                    </label>
                  </li>
                ))}
              </ul>
            </>
          )}
        </Loaded>
      }
      request={() =>
        accounts.length > 0 ? post("/users/{id}/accept-accounts", { path, body: { accounts } }) : undefined
      }
    />
  );
}

export function AcceptAccounts({ keeper }: { keeper: User }) {
  return (
    <DialogButton label={t("Accept accounts")}>
      <AcceptDialog keeper={keeper} />
    </DialogButton>
  );
}

/** Offers the accounts of a user who is no longer an administrator, but has not left. */
export function AccountsToAccept({ keeper }: { keeper: User }) {
  const { data, error } = useRead(get("/users/{id}/acceptable-accounts", { path: { id: keeper.id } }));
  if (error)
    return (
      <li>
        <Failure error={error} />
      </li>
    );
  if (!data?.count) return null;
  return (
    <Option title={t("Accounts that they keep")} about={t("They created accounts while they were an administrator.")}>
      <AcceptAccounts keeper={keeper} />
    </Option>
  );
}
