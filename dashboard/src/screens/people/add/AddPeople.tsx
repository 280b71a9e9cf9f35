// The one dialog for new people. They are added one after the other, so that a refused person does not stop the others.

import { useEffect, useRef, useState } from "react";
import { problemOf, send } from "../../../api/client";
import { refresh } from "../../../api/queries";
import { post } from "../../../api/requests";
import { DialogButton } from "../../../changes/Change";
import { Consequences, usePreview } from "../../../changes/Consequences";
import { closeDialog, Dialog } from "../../../changes/Dialog";
import { notice } from "../../../changes/feedback";
import { useOverruling } from "../../../changes/Overruling";
import { isEmpty } from "../../../changes/summaryWords";
import { useOrdinaryGroups, useUsers } from "../../../components/choices";
import { Field, Fields, TextField, useForm, type Values } from "../../../components/form";
import { userName } from "../../../components/names";
import { ManyPickerField, PickerField } from "../../../components/PickerField";
import { errorMessage } from "../../../components/states";
import { t } from "../../../i18n/texts";
import { useGoTo } from "../../../shell/address";
import { useCaller } from "../../../shell/caller";
import { FirstAccess } from "./FirstAccess";
import { type Added, AddedRows, NewcomerRows, SkippedParts } from "./NewcomerRows";
import { faultOf, nameOf, type Newcomer, useNewcomers, usernameOf } from "./newcomers";

/** A refusal with one of these statuses is about one person. Any other would meet all the others too. */
const STATUSES_OF_ONE = [409, 422];

function bodyOf(newcomer: Newcomer, { groups, same_access_as }: Values, leftOut: string[]) {
  const { display_name, email, login_name, external_id } = newcomer;
  const names = { username: usernameOf(newcomer), display_name: display_name?.trim(), email: email?.trim() };
  const leave_out = same_access_as && leftOut.length > 0 ? leftOut : undefined;
  return { ...names, login_name, external_id, groups: groups?.split("\n"), same_access_as, leave_out };
}

type Body = ReturnType<typeof bodyOf>;

async function add(body: Body, invites: boolean, reason: string) {
  if (!invites) {
    const receipt = await send(post("/users", { body }), { reason });
    return { receipt, added: { user: receipt.response } };
  }
  const receipt = await send(post("/invitations", { body }), { reason });
  return { receipt, added: { user: receipt.response.user, invitation: receipt.response } };
}

function useWarningOnLeaving(isNeeded: boolean) {
  useEffect(() => {
    if (!isNeeded) return;
    const warn = (event: BeforeUnloadEvent) => event.preventDefault();
    addEventListener("beforeunload", warn);
    return () => removeEventListener("beforeunload", warn);
  }, [isNeeded]);
}

function previewTitle(ready: Newcomer[], invites: boolean): string {
  const count = ready.length;
  const who = count === 1 && ready[0] ? nameOf(ready[0]) : t("{count} person|{count} people", { count });
  return invites
    ? t("What {who} gets after accepting|What {who} get after accepting", { who, count })
    : t("What {who} gets|What {who} get", { who, count });
}

function AddPeopleDialog() {
  const caller = useCaller();
  const goTo = useGoTo();
  const form = useForm(["list"]);
  const { values } = form;
  const newcomers = useNewcomers(form.typed.list ?? "", () => form.set("list", ""));
  const [invites, setInvites] = useState(true);
  const [leftOut, setLeftOut] = useState<string[]>([]);
  const [added, setAdded] = useState<Added[]>([]);
  const [isSending, setSending] = useState(false);
  const isStarted = useRef(false);
  const ready = newcomers.rows.filter((row) => !faultOf(row));
  // All get the same, so the preview is that of a made-up person, whose name no refusal can be about.
  const [stranger] = useState(() => ({ line: 1, username: `new-${Date.now().toString(36)}` }));
  const sample = bodyOf(stranger, values, leftOut);
  const request = invites ? post("/invitations", { body: sample }) : post("/users", { body: sample });
  const previewed = usePreview(ready.length > 0 ? request : undefined, !isSending);
  const summary = previewed.result?.summary;
  const overruling = useOverruling(summary?.overruled);
  const hasLinks = added.some((it) => it.invitation?.secret);
  useWarningOnLeaving(isSending || hasLinks);

  const finish = (all: Added[]) => {
    closeDialog();
    if (all.length === 1 && all[0]) goTo(`/people/${all[0].user.id}`);
  };
  const addAll = async () => {
    const all = [...added];
    const remaining: Newcomer[] = [];
    let last: Awaited<ReturnType<typeof add>> | undefined;
    let isStopped = false;
    for (const row of newcomers.rows) {
      if (isStopped || faultOf(row)) {
        remaining.push(row);
        continue;
      }
      try {
        last = await add(bodyOf(row, values, leftOut), invites, overruling.recorded(values.log_reason));
        all.push(last.added);
        setAdded([...all]);
      } catch (error) {
        remaining.push({ ...row, fault: errorMessage(error) });
        isStopped = !STATUSES_OF_ONE.includes(problemOf(error)?.status ?? 0);
      }
    }
    newcomers.keep(remaining);
    if (last && remaining.length === 0 && !all.some((it) => it.invitation?.secret)) {
      finish(all);
      const names = { count: all.length, name: userName(last.added.user) };
      notice.set({
        message: t("{name} is added.|{count} people are added.", names),
        isWhole: true,
        receipt: last.receipt,
      });
    }
    await refresh();
  };
  const isReady = ready.length > 0 && newcomers.isCurrent && !!previewed.result && !overruling.isUnconfirmed;
  const isDone = added.length > 0 && newcomers.rows.length === 0 && !isSending;
  const showsSources = caller.canRead("core.group.read") && !!summary && (!isEmpty(summary) || !!values.same_access_as);
  return (
    <Dialog
      title={isDone ? t("{count} person is added|{count} people are added", { count: added.length }) : t("Add people")}
      isLocked={isSending || hasLinks}
      isWide
    >
      <form
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          if (!isReady || isStarted.current) return;
          isStarted.current = true;
          setSending(true);
          void addAll().finally(() => {
            isStarted.current = false;
            setSending(false);
          });
        }}
      >
        {added.length > 0 && <AddedRows added={added} />}
        {!isDone && (
          <Fields form={form} error={newcomers.error ?? previewed.error}>
            <TextField
              name="list"
              rows={1}
              autoFocus
              label={t("People")}
              placeholder={t("Type a name and an address, or paste a list")}
            />
            {newcomers.draft && <SkippedParts draft={newcomers.draft} />}
            <NewcomerRows rows={newcomers.rows} invites={invites} onChange={(rows) => newcomers.keep(rows)} />
            <div className="pair">
              {caller.can("core.group.manage") && (
                <>
                  <ManyPickerField name="groups" label={t("Groups")} useChoices={useOrdinaryGroups} />
                  <PickerField
                    name="same_access_as"
                    label={t("Same access as")}
                    useChoices={useUsers}
                    onChoose={() => setLeftOut([])}
                  />
                </>
              )}
              <Field name="log_reason" label={t("Reason")} maxLength={250} />
            </div>
            {ready.length > 0 && (
              <Consequences
                {...previewed}
                title={previewTitle(ready, invites)}
                isChecking={previewed.isChecking || !newcomers.isCurrent}
              >
                {(showsSources || !!values.same_access_as) && !previewed.error ? (
                  <FirstAccess
                    groups={values.groups?.split("\n") ?? []}
                    sameAs={values.same_access_as}
                    ticks={{ leftOut, onChange: setLeftOut }}
                    summary={summary}
                  />
                ) : (
                  summary && isEmpty(summary) && <p className="preview-end">{t("No access yet")}</p>
                )}
              </Consequences>
            )}
            {overruling.box}
          </Fields>
        )}
        <p className="actions">
          {!isDone && (
            <button className="btn btn--main" disabled={!isReady} aria-busy={isSending}>
              {t("Add")}
            </button>
          )}
          <button
            className={isDone ? "btn btn--main" : "btn"}
            type="button"
            disabled={isSending}
            onClick={() => finish(added)}
          >
            {hasLinks ? t("I have copied it") : added.length > 0 ? t("Close") : t("Cancel")}
          </button>
          {!isDone && (
            <label className="tick">
              <input type="checkbox" checked={invites} onChange={({ target }) => setInvites(target.checked)} />
              {t("Send an invitation")}
            </label>
          )}
        </p>
      </form>
    </Dialog>
  );
}

export function AddPeople() {
  return (
    useCaller().can("core.user.create") && (
      <DialogButton label={t("Add people")} main>
        <AddPeopleDialog />
      </DialogButton>
    )
  );
}
