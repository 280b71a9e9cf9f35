// Invites the people of a pasted list, one after the other. One that is refused does not stop the others.

import { useEffect, useState } from "react";
import { problemOf, send } from "../../api/client";
import { refresh } from "../../api/queries";
import { post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { DialogButton } from "../../changes/Change";
import { closeDialog, Dialog } from "../../changes/Dialog";
import { Copy } from "../../components/Copy";
import { Fields, suggestSlug, TextField, useForm } from "../../components/form";
import { Table } from "../../components/layout";
import { errorMessage, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { FirstAccessFields, firstAccessOf } from "./FirstAccess";
import { linkToPassOn } from "./links";
import { type PastedPerson, PEOPLE_MAX, readPeople } from "./pastedPeople";

const TEXT_CHARACTERS_MAX = 200_000;

interface Row extends PastedPerson {
  index: number;
  username: string;
}

interface Outcome {
  invitation?: Schema<"Invitation">;
  error?: unknown;
}

type Outcomes = Partial<Record<string, Outcome>>;

/** What was sent for a row stays with it while other lines of the list are corrected. */
const keyOf = (row: Row) => JSON.stringify([row.username, row.email]);

function rowsOf(text: string): Row[] {
  const taken = new Set<string>();
  return readPeople(text).map((person, index) => {
    const fromAddress = suggestSlug(person.email?.split("@")[0] ?? "");
    const username = person.username ?? (fromAddress || suggestSlug(person.name ?? ""));
    const fault = person.fault ?? (username && taken.has(username) ? "twice" : undefined);
    taken.add(username);
    return { ...person, index, username, fault };
  });
}

function faultOf({ fault, username }: Row): string | undefined {
  if (fault === "columns") return t("The columns are not clear. Add a first line such as: name, email");
  if (fault === "address") return t("This is no e-mail address.");
  if (fault === "twice") return t("The list has this address or username twice.");
  return username ? undefined : t("No username follows from this. Add a column “username”.");
}

function statusOf(row: Row, outcome: Outcome | undefined) {
  if (outcome?.invitation)
    return outcome.invitation.secret ? t("Invited. Pass their link on.") : t("Invited by e-mail.");
  const fault = faultOf(row) ?? (outcome && errorMessage(outcome.error));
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
  const all = text.length > TEXT_CHARACTERS_MAX ? undefined : rowsOf(text);
  const rows = all && all.length <= PEOPLE_MAX ? all : undefined;
  const ready = (rows ?? []).filter((row) => !faultOf(row) && !outcomes[keyOf(row)]?.invitation);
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
      const body = { username: row.username, display_name: row.name, email: row.email, ...firstAccessOf(form.values) };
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
            hint={t("A name and an address on each line, the recipients of an e-mail, or rows of a spreadsheet.")}
          />
          <FirstAccessFields />
          {!rows && (
            <Note icon="warn" alert>
              {t("The list is too long. Paste at most {count} people at once.", { count: PEOPLE_MAX })}
            </Note>
          )}
          {rows && rows.length > 0 && (
            <Table
              label={t("People of the list")}
              rows={rows}
              rowKey={(row) => row.index}
              empty=""
              columns={[
                { head: t("Name"), cell: (row) => row.name ?? (row.username || row.email) },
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
