// Deletes an account later, and asks what becomes of the tokens that its user issued.

import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { User } from "../../api/types";
import { ChangeDialog, DialogButton } from "../../changes/Change";
import { Field, SelectField } from "../../components/form";
import { userName } from "../../components/names";
import { fromLocalInput } from "../../i18n/format";
import { t } from "../../i18n/texts";

function DeleteDialog({ user }: { user: User }) {
  const path = { id: user.id };
  // Without this list the server still refuses to delete an issuer of tokens, and says why.
  const issued = useRead(get("/users/{id}/belongings", { path })).data?.issued_tokens ?? [];
  const names = issued.map((token) => `${token.name} (${userName(token.user)})`).join(", ");
  return (
    <ChangeDialog
      title={t("Delete {name}", { name: userName(user) })}
      submit={t("Delete")}
      done={() => t("The deletion is scheduled.")}
      required={issued.length > 0 ? ["keep_issued_tokens"] : []}
      fields={
        <>
          <Field
            name="erase_at"
            type="datetime-local"
            label={t("Erase on")}
            hint={t("By default in 30 days. Until then the account can be restored.")}
          />
          {issued.length > 0 && (
            <SelectField
              name="keep_issued_tokens"
              label={t("Tokens that they issued")}
              hint={t("They issued these tokens for other accounts: {names}.", { names })}
              options={{
                "": "",
                revoke: t("Revoke them, which stops their programs"),
                keep: t("Keep them, although this user may know them"),
              }}
            />
          )}
        </>
      }
      request={({ erase_at, keep_issued_tokens: choice }) =>
        post("/users/{id}/schedule-deletion", {
          path,
          body: { erase_at: fromLocalInput(erase_at), keep_issued_tokens: choice ? choice === "keep" : undefined },
        })
      }
    />
  );
}

export function DeleteUser({ user }: { user: User }) {
  return (
    <DialogButton label={t("Delete")}>
      <DeleteDialog user={user} />
    </DialogButton>
  );
}
