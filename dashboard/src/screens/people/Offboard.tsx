// Many changes for one user in one step: the access of a colleague, and the end of all access.

import { useRead } from "../../api/queries";
import { get, post } from "../../api/requests";
import type { Schema, User } from "../../api/types";
import { Change, ChangeDialog, DialogButton } from "../../changes/Change";
import { few } from "../../changes/summaryWords";
import { useUsers } from "../../components/choices";
import { CheckField } from "../../components/form";
import { groupName, objectName, userName } from "../../components/names";
import { PickerField } from "../../components/PickerField";
import { Loaded } from "../../components/states";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";

const OBJECTS_NAMED = 2;
const COPY_HINT = t(
  "This copies their groups and their own grants, including denies and end dates. It does not copy what they own or have asked for.",
);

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

function successorLabel({ object_count, objects }: Schema<"Belongings">): string {
  if (object_count === 0) return t("New owner of their objects");
  return t("New owner of {objects}", { objects: few(objects.map(objectName), object_count, OBJECTS_NAMED) });
}

/** Says what an offboarding does or leaves that the preview does not show. */
function Remarks({ has }: { has: Schema<"Belongings"> }) {
  const count = has.kept_accounts?.count ?? 0;
  const names = (all: string[] | undefined) => (all?.length ? { names: all.join(", ") } : undefined);
  const kept = names(has.kept_groups?.map(groupName));
  const issued = names(has.issued_tokens?.map((token) => `${token.name} (${userName(token.user)})`));
  const forAgents = names(has.bootstrap_tokens);
  const sentences = [
    !!has.token_count && t("Their token ends.|Their {count} tokens end.", { count: has.token_count }),
    issued && t("They issued these tokens for other accounts: {names}.", issued),
    forAgents && t("Their tokens for these new agents end: {names}.", forAgents),
    kept && t("They stay in these groups, because a ceiling restricts the members: {names}.", kept),
    count > 0 &&
      t(
        "They may still be able to sign in to {count} other account.|They may still be able to sign in to {count} other accounts.",
        { count },
      ),
  ];
  return sentences.filter(Boolean).join(" ");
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
      about={
        <>
          {user.status === "invited" &&
            t("Their invitation is withdrawn, and the account is deleted with all that it has.")}{" "}
          <Loaded query={query}>{(belongings) => <Remarks has={belongings} />}</Loaded>
        </>
      }
      done={() => t("{name} is offboarded.", { name: userName(user) })}
      ifRefused={{
        submit: t("Take away what I can"),
        about: t("You can still suspend them and remove them from their groups, as far as your permissions allow."),
      }}
      required={has?.owns_objects ? ["successor"] : []}
      fields={
        <>
          {has?.owns_objects && <PickerField name="successor" label={successorLabel(has)} useChoices={useUsers} />}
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
  const mayOffboard = caller.can(needed) && user.id !== caller.user.id && user.status !== "erased" && !user.has_left;
  return (
    mayOffboard && (
      <DialogButton label={t("Offboard")}>
        <OffboardDialog user={user} />
      </DialogButton>
    )
  );
}
