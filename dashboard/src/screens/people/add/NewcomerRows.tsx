// The rows of the people to add, which can be corrected in place, and the rows of those who were added.

import type { Schema, UserRef } from "../../../api/types";
import { Copy } from "../../../components/Copy";
import { Icon } from "../../../components/Icon";
import { userName } from "../../../components/names";
import { fullTime } from "../../../i18n/format";
import { t } from "../../../i18n/texts";
import { linkToPassOn } from "../links";
import { faultOf, nameOf, type Newcomer, usernameOf } from "./newcomers";

interface RowProps {
  newcomer: Newcomer;
  invites: boolean;
  /** Without a person, the row is removed. */
  onChange: (newcomer?: Newcomer) => void;
}

function NewcomerRow({ newcomer, invites, onChange }: RowProps) {
  const fault = faultOf(newcomer);
  const input = (member: "display_name" | "email" | "username", label: string, placeholder?: string) => (
    <input
      aria-label={label}
      placeholder={placeholder}
      autoComplete="off"
      value={newcomer[member] ?? ""}
      onChange={({ target }) => onChange({ ...newcomer, [member]: target.value || undefined, fault: undefined })}
    />
  );
  return (
    <li role="group" aria-label={nameOf(newcomer)}>
      {input("display_name", t("Name"))}
      {input("email", t("E-mail address"), invites ? t("No address: you get a link") : undefined)}
      {input("username", t("Username"), usernameOf(newcomer))}
      <button
        type="button"
        className="fold"
        aria-label={`${t("Remove")}: ${nameOf(newcomer)}`}
        onClick={() => onChange()}
      >
        <Icon name="close" />
      </button>
      {fault && (
        <p>
          <strong className="marked">{fault}</strong>
        </p>
      )}
    </li>
  );
}

export function NewcomerRows(props: { rows: Newcomer[]; invites: boolean; onChange: (rows: Newcomer[]) => void }) {
  const { rows, invites, onChange } = props;
  return (
    rows.length > 0 && (
      <ul className="newcomers" role="presentation">
        {rows.map((newcomer, index) => (
          <NewcomerRow
            key={index}
            newcomer={newcomer}
            invites={invites}
            onChange={(changed) => onChange(rows.toSpliced(index, 1, ...(changed ? [changed] : [])))}
          />
        ))}
      </ul>
    )
  );
}

export function SkippedParts({ draft }: { draft: Schema<"InvitationDraft"> }) {
  const skipped = [...draft.title_lines.map((number) => t("Line {number}", { number })), ...draft.skipped_columns];
  return (
    draft.read_columns.length > 0 && (
      <p className="small">
        {t("Columns read: {names}.", { names: draft.read_columns.join(", ") })}{" "}
        {skipped.length > 0 && t("Skipped: {names}.", { names: skipped.join(", ") })}
      </p>
    )
  );
}

export interface Added {
  user: Pick<UserRef, "id" | "username" | "display_name">;
  invitation?: Schema<"Invitation">;
}

export function AddedRows({ added }: { added: Added[] }) {
  const withLinks = added.flatMap(({ invitation }) => (invitation?.secret ? invitation : []));
  const linkOf = (invitation: Schema<"Invitation">) => linkToPassOn("invitation", invitation)?.text ?? "";
  const outcome = ({ user, invitation }: Added) => {
    if (!invitation?.secret) return <span>{invitation ? t("Invited by e-mail.") : t("The account is created.")}</span>;
    return <Copy label={t("Link for {name}", { name: userName(user) })} text={linkOf(invitation)} />;
  };
  return (
    <>
      <ul className="newcomers newcomers--added">
        {added.map((it) => (
          <li key={it.user.id}>
            <b>{userName(it.user)}</b>
            {outcome(it)}
          </li>
        ))}
      </ul>
      {withLinks.length > 1 && (
        <Copy
          label={t("Links")}
          rowsMax={3}
          text={withLinks.map((it) => `${it.user.username ?? ""}\t${linkOf(it)}`).join("\n")}
        />
      )}
      {withLinks[0] && (
        <p>
          <strong className="marked">
            {t("It is shown only now.|These links are shown only now.", { count: withLinks.length })}
          </strong>{" "}
          {t("A link works once, until {time}.", { time: fullTime(withLinks[0].expires_at) })}
        </p>
      )}
    </>
  );
}
