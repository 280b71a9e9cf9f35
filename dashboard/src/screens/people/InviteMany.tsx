// Invites the people of a pasted list, one after the other. One that is refused does not stop the others.

import { useEffect, useState } from "react";
import { problemOf, send } from "../../api/client";
import { refresh, useRead } from "../../api/queries";
import { post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { DialogButton } from "../../changes/Change";
import { closeDialog, Dialog } from "../../changes/Dialog";
import { Copy } from "../../components/Copy";
import { Fields, TextField, useForm } from "../../components/form";
import { useSettled } from "../../components/hooks";
import { Table } from "../../components/layout";
import { current, errorMessage, Failure } from "../../components/states";
import { t } from "../../i18n/texts";
import { FirstAccessFields, firstAccessOf } from "./FirstAccess";
import { linkToPassOn } from "./links";

interface Row extends Schema<"ListedPerson"> {
  index: number;
}

interface Outcome {
  invitation?: Schema<"Invitation">;
  error?: unknown;
}

type Outcomes = Partial<Record<string, Outcome>>;

/** What was sent for a row stays with it while other lines of the list are corrected. */
const keyOf = (row: Row) => JSON.stringify([row.username, row.email]);

const FAULTS: Record<Schema<"ListedPersonFault">, string> = {
  unclear_columns: t("The columns are not clear. Add a first line such as: name, email"),
  unknown_status: t("The status is not clear. Write “active” or “suspended”."),
  disabled: t("This account is disabled, and is not invited."),
  not_a_person: t("This is not a person."),
  invalid_address: t("This is not an e-mail address."),
  no_address: t("This line has no e-mail address."),
  no_username: t("A username can't be derived from this line. Add a column “username”."),
  repeated: t("The list has this address or username twice."),
};

function Understood({ draft }: { draft: Schema<"InvitationDraft"> }) {
  const skipped = [...draft.title_lines.map((number) => t("Line {number}", { number })), ...draft.skipped_columns];
  return (
    draft.read_columns.length > 0 && (
      <p>
        {t("Columns read: {names}.", { names: draft.read_columns.join(", ") })}{" "}
        {skipped.length > 0 && t("Skipped: {names}.", { names: skipped.join(", ") })}
      </p>
    )
  );
}

function statusOf(row: Row, outcome: Outcome | undefined) {
  if (outcome?.invitation)
    return outcome.invitation.secret ? t("Invited. Pass their link on.") : t("Invited by e-mail.");
  const fault = row.fault ? FAULTS[row.fault] : outcome && errorMessage(outcome.error);
  return fault ? <strong className="marked">{fault}</strong> : t("Ready");
}

function Links({ outcomes }: { outcomes: Outcomes }) {
  const links = Object.values(outcomes).flatMap((outcome) => {
    const link = outcome?.invitation && linkToPassOn("invitation", outcome.invitation);
    return link ? { link, user: outcome.invitation?.user.username ?? outcome.invitation?.user.id ?? "" } : [];
  });
  return (
    links.length > 0 && (
      <>
        <p>
          <strong className="marked">{t("These links are shown only now.")}</strong>
        </p>
        <Copy label={t("Links")} text={links.map(({ user, link }) => `${user}\t${link.text}`).join("\n")} />
      </>
    )
  );
}

function InviteManyDialog() {
  const form = useForm(["list"]);
  const [outcomes, setOutcomes] = useState<Outcomes>({});
  const [isSending, setSending] = useState(false);
  const text = form.typed.list ?? "";
  const settled = useSettled(text, 200);
  const read = useRead(settled.trim() !== "" && post("/invitation-draft", { body: { text: settled } }), {
    keepPrevious: true,
  });
  const draft = current(read);
  const rows = draft?.people.map((person, index) => ({ ...person, index })) ?? [];
  // The rows of an earlier text stay on the screen for a moment, and must not be invited.
  const isCurrent = settled === text && !read.isPlaceholderData;
  const ready = rows.filter((row) => isCurrent && !row.fault && !outcomes[keyOf(row)]?.invitation);
  const hasLinks = Object.values(outcomes).some((outcome) => outcome?.invitation?.secret);
  const isLocked = isSending || hasLinks;
  useEffect(() => {
    if (!isLocked) return;
    const warn = (event: BeforeUnloadEvent) => event.preventDefault();
    addEventListener("beforeunload", warn);
    return () => removeEventListener("beforeunload", warn);
  }, [isLocked]);

  const sendAll = async () => {
    setSending(true);
    for (const row of ready) {
      const { username = "", display_name, email, login_name, external_id } = row;
      const body = { username, display_name, email, login_name, external_id, ...firstAccessOf(form.values) };
      const outcome: Outcome = await send(post("/invitations", { body })).then(
        ({ response }) => ({ invitation: response }),
        (error: unknown) => ({ error }),
      );
      setOutcomes((before) => ({ ...before, [keyOf(row)]: outcome }));
      // These refusals would meet all the others too.
      const status = problemOf(outcome.error)?.status;
      if (status !== undefined && ![409, 422].includes(status)) break;
    }
    setSending(false);
    await refresh();
  };
  return (
    <Dialog title={t("Invite many people")} isLocked={isLocked} isWide>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!isSending) void sendAll();
        }}
      >
        <Fields form={form} error={undefined}>
          <TextField
            name="list"
            rows={5}
            autoFocus
            label={t("People")}
            hint={t("Paste a name and an address on each line, the recipients of an e-mail, or rows of a spreadsheet.")}
          />
          <FirstAccessFields />
          {read.error && <Failure error={read.error} />}
          {draft && <Understood draft={draft} />}
          {rows.length > 0 && (
            <Table
              label={t("People of the list")}
              rows={rows}
              rowKey={(row) => row.index}
              empty=""
              columns={[
                {
                  head: t("Name"),
                  cell: (row) => row.display_name ?? row.username ?? t("Line {number}", { number: row.line }),
                },
                { head: t("Username"), cell: (row) => row.username },
                { head: t("E-mail address"), cell: (row) => row.email },
                { head: t("Status"), cell: (row) => statusOf(row, outcomes[keyOf(row)]) },
              ]}
            />
          )}
          <Links outcomes={outcomes} />
        </Fields>
        <p className="actions">
          {ready.length > 0 && (
            <button className="btn btn--main" aria-busy={isSending}>
              {t("Invite {count} person|Invite {count} people", { count: ready.length })}
            </button>
          )}
          <button className="btn" type="button" disabled={isSending} onClick={closeDialog}>
            {hasLinks ? t("I have copied them") : t("Close")}
          </button>
        </p>
      </form>
    </Dialog>
  );
}

export function InviteMany() {
  return (
    <DialogButton label={t("Invite many")}>
      <InviteManyDialog />
    </DialogButton>
  );
}
