// Many changes for one user in one step: the access of a colleague, and the end of all access.

import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { Schema, User } from "../../api/types";
import { Change, ChangeDialog, DialogButton } from "../../changes/Change";
import { useUsers } from "../../components/choices";
import { CheckField } from "../../components/form";
import { Facts } from "../../components/layout";
import { groupName, objectName, userName } from "../../components/names";
import { PickerField } from "../../components/PickerField";
import { Loaded } from "../../components/states";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { COPY_HINT } from "./FirstAccess";

const OBJECTS_NAMED = 3;

export function SameAccessAs({ user }: { user: User }) {
  const caller = useCaller();
  const mayCopy = caller.can("core.group.manage") && ["active", "invited"].includes(user.status) && !user.integration;
  return (
    mayCopy && (
      <Change
        label={t("Same access as…")}
        submit={t("Copy the access")}
        title={t("Give {name} the access of a colleague", { name: userName(user) })}
        about={t("They keep what they have.")}
        done={t("The access is copied.")}
        required={["from"]}
        fields={<PickerField name="from" label={t("Colleague")} hint={COPY_HINT} useChoices={useUsers} />}
        request={({ from }) => post("/users/{id}/copy-access", { path: { id: user.id }, body: { from } })}
      />
    )
  );
}

function objectsText({ owns_objects, object_count, objects }: Schema<"Belongings">): string | false {
  if (object_count === 0) return owns_objects && t("Some that you may not see");
  const names = objects.slice(0, OBJECTS_NAMED).map(objectName).join("; ");
  const count = object_count - OBJECTS_NAMED;
  return count > 0 ? t("{permissions}, and {count} more", { permissions: names, count }) : names;
}

function Belongings({ has }: { has: Schema<"Belongings"> }) {
  const unknown = t("You may not see them.");
  const issued = has.issued_tokens?.map((token) => `${token.name} (${userName(token.user)})`).join(", ");
  return (
    <Facts
      facts={[
        [t("They own"), objectsText(has)],
        [t("Groups"), has.groups?.map(groupName).join(", ") ?? unknown],
        [t("Groups that stay, because a ceiling binds them"), has.kept_groups?.map(groupName).join(", ")],
        [t("Their own grants"), has.grant_count],
        [t("What they may ask for"), has.eligibility_count],
        [t("Tokens"), has.token_count ?? unknown],
        [t("Tokens that they issued"), issued],
        [t("Tokens for new agents"), has.bootstrap_tokens?.join(", ")],
        [t("Accounts that they keep"), has.kept_accounts?.count],
      ]}
    />
  );
}

function OffboardDialog({ user }: { user: User }) {
  const mayDelete = useCaller().can("core.user.delete") && user.status !== "invited";
  const path = { id: user.id };
  const query = useRead(get("/users/{id}/belongings", { path }));
  const has = query.data;
  return (
    <ChangeDialog
      title={t("Offboard {name}", { name: userName(user) })}
      submit={t("Offboard")}
      isWide
      about={
        <>
          {user.status === "invited"
            ? t("Their invitation is withdrawn, and the account is deleted with all that it has.")
            : t("The account stops working at once, and loses all that it has.")}
          <Loaded query={query}>{(belongings) => <Belongings has={belongings} />}</Loaded>
        </>
      }
      done={t("They are offboarded.")}
      ifRefused={{
        submit: t("Take away what I can"),
        about: t("You can still suspend them and remove them from their groups, as far as your permissions allow."),
      }}
      required={has?.owns_objects ? ["successor"] : []}
      fields={
        <>
          {has?.owns_objects && (
            <PickerField name="successor" label={t("New owner of their objects")} useChoices={useUsers} />
          )}
          {mayDelete && <CheckField name="delete" label={t("Delete the account in 30 days")} />}
          {!!has?.issued_tokens?.length && (
            <CheckField
              name="keep_issued_tokens"
              label={t("Keep the tokens that they issued")}
              hint={t("Programs that use them continue to work, but the person who leaves may know them.")}
            />
          )}
        </>
      }
      request={({ successor, delete: deletes, keep_issued_tokens }) =>
        has &&
        post("/users/{id}/offboard", {
          path,
          body: { successor, delete: !!deletes, keep_issued_tokens: !!keep_issued_tokens },
        })
      }
    />
  );
}

export function Offboard({ user }: { user: User }) {
  const caller = useCaller();
  const needed = user.status === "invited" ? "core.user.delete" : "core.user.suspend";
  const mayOffboard = caller.can(needed) && user.id !== caller.user.id && user.status !== "erased";
  return (
    mayOffboard && (
      <DialogButton label={t("Offboard")}>
        <OffboardDialog user={user} />
      </DialogButton>
    )
  );
}
