// The second factors of an account: the caller's own, and those of a person for who may remove them.

import { refresh, useRead } from "../../api/queries";
import { get, post, remove } from "../../api/requests";
import type { Schema, User } from "../../api/types";
import { Change, DialogButton } from "../../changes/Change";
import { closeDialog, Dialog, ShownOnce } from "../../changes/Dialog";
import { dialog, notice } from "../../changes/feedback";
import { Option, Section, Table } from "../../components/layout";
import { userName } from "../../components/names";
import { current, errorMessage, Loaded } from "../../components/states";
import { list, shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { AddFactor, addTitle, type NewKind, recoverySecret } from "./AddFactor";

type Factor = Schema<"Factor">;

const KINDS: Record<Schema<"FactorKind">, string> = {
  passkey: t("Passkey"),
  code: t("Authenticator app"),
  recovery_codes: t("Recovery codes"),
};

const nameOf = ({ name, kind }: Factor) => name ?? KINDS[kind];

function detailOf({ name, kind, codes_left, is_unreadable, counter_went_back_at }: Factor): string | undefined {
  if (is_unreadable) return t("Charter can't read this factor. Replace it.");
  if (counter_went_back_at) return t("This passkey may have been copied. Replace it.");
  if (typeof codes_left === "number") return t("{count} is left|{count} are left", { count: codes_left });
  return name ? KINDS[kind] : undefined;
}

function AddDialog({ kind, isFirst }: { kind: NewKind; isFirst: boolean }) {
  return (
    <Dialog title={addTitle(kind)}>
      {isFirst && <p>{t("Your other sessions end.")}</p>}
      <AddFactor
        kind={kind}
        back={
          <button className="btn" type="button" onClick={closeDialog}>
            {t("Cancel")}
          </button>
        }
        onAdded={(receipt) => {
          const codes = receipt.response.recovery_codes;
          // A dialog of their own, so that the codes are shown even if the user closed this one too early.
          dialog.set(
            codes && (
              <Dialog title={t("Your recovery codes")} isLocked>
                <ShownOnce {...recoverySecret(codes)} />
              </Dialog>
            ),
          );
          notice.set({ message: t("The factor is added."), subject: nameOf(receipt.response.factor), receipt });
          void refresh();
        }}
      />
    </Dialog>
  );
}

function ReplaceCodes() {
  return (
    <Change
      label={t("Replace")}
      of={KINDS.recovery_codes}
      title={t("Replace your recovery codes")}
      about={t("The codes that you have now stop working.")}
      done={t("The recovery codes are replaced.")}
      preview="none"
      withoutReason
      request={() => post("/user/me/factors/recovery-codes")}
      secret={({ recovery_codes }) => recoverySecret(recovery_codes)}
    />
  );
}

function Remove({ factor, isLast }: { factor: Factor; isLast: boolean }) {
  return (
    <Change
      label={t("Remove")}
      of={nameOf(factor)}
      title={t("Remove {name}", { name: nameOf(factor) })}
      about={isLast && t("It is your last factor, so your recovery codes go with it.")}
      done={t("The factor is removed.")}
      preview="none"
      withoutReason
      request={() => remove("/user/me/factors/{id}", { path: { id: factor.id } })}
    />
  );
}

export function OwnFactors() {
  const query = useRead(get("/user/me/factors"));
  const factors = current(query);
  const count = factors?.items.filter((it) => it.kind !== "recovery_codes").length;
  const kinds: NewKind[] = factors?.passkeys_available ? ["passkey", "code"] : ["code"];
  const buttons = kinds.map((kind) => (
    <DialogButton key={kind} label={addTitle(kind)}>
      <AddDialog kind={kind} isFirst={count === 0} />
    </DialogButton>
  ));
  return (
    <Section title={t("Second factor")} actions={factors && buttons}>
      <Loaded query={query}>
        {({ items, passkeys_available, required }) => (
          <>
            <Table
              label={t("Second factor")}
              rows={items}
              rowKey={(it) => it.id}
              empty={t("You have no second factor. Once you add one, your password alone is not enough to sign in.")}
              columns={[
                {
                  head: t("Factor"),
                  cell: (it) => (
                    <>
                      {nameOf(it)}
                      <small>{detailOf(it)}</small>
                    </>
                  ),
                },
                { head: t("Added"), cell: (it) => shortTime(it.created_at) },
                {
                  head: t("Actions"),
                  actions: true,
                  cell: (it) =>
                    it.kind === "recovery_codes" ? <ReplaceCodes /> : <Remove factor={it} isLast={count === 1} />,
                },
              ]}
            />
            {required && <p className="hint">{t("This installation requires a second factor for your account.")}</p>}
            {!passkeys_available && (
              <p className="hint">{t("Passkeys need a server whose public URL has a host name.")}</p>
            )}
          </>
        )}
      </Loaded>
    </Section>
  );
}

function inWords(factor: Factor): string {
  const detail = detailOf(factor);
  return detail ? `${nameOf(factor)} (${detail})` : nameOf(factor);
}

/** One of the ways to sign in, on a person's page. */
export function FactorsOf({ user }: { user: User }) {
  const path = { id: user.id };
  const isOwn = useCaller().user.id === user.id;
  const query = useRead(get("/users/{id}/factors", { path }));
  const items = current(query)?.items;
  const about = items?.length ? list(items.map(inWords)) : items && t("The account has no second factor.");
  return (
    <Option title={t("Second factor")} about={about ?? (query.error && errorMessage(query.error))}>
      {isOwn ? (
        <Link className="btn" to="/account">
          {t("Your account")}
        </Link>
      ) : (
        !!items?.length && (
          <Change
            label={t("Remove all factors")}
            title={t("Remove the factors of {name}", { name: userName(user) })}
            about={`${t("They can then sign in with their password alone, so make sure that the request really comes from them.")} ${t("All sessions of the account end.")}`}
            done={t("The factors are removed.")}
            preview="none"
            request={() => remove("/users/{id}/factors", { path })}
          />
        )
      )}
    </Option>
  );
}
