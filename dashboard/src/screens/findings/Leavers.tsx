// What is left to do after people have left, and the requests of a directory that were refused.

import type { Schema } from "../../api/types";
import { Section, Table } from "../../components/layout";
import { GroupLink, UserLink, userName } from "../../components/names";
import { asSentence } from "../../components/states";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";

type Finding = Schema<"LeaverFinding">;

function wordsOf({ kind, group, count = 0, at_stake }: Finding): { what: string; next: string } {
  if (at_stake === "limits_not_applied") {
    return {
      what: t("The directory could not add these users, so the group's ceiling or deny does not limit them."),
      next: t("Add them to the group yourself."),
    };
  }
  if (at_stake === "user_locked_out") {
    return {
      what: t("A directory or application wants this user active, but can't lift another caller's suspension."),
      next: t("If they have returned, reactivate or restore them yourself."),
    };
  }
  switch (kind) {
    case "access_kept":
      return group
        ? {
            what: t("The directory could not remove {count} member.|The directory could not remove {count} members.", {
              count,
            }),
            next: t("Remove them from the group yourself."),
          }
        : { what: t("The directory could not suspend this account."), next: t("Suspend or offboard them yourself.") };
    case "working_tokens":
      return {
        what: t("{count} token that they issued still works.|{count} tokens that they issued still work.", { count }),
        next: t(
          "Give these services new tokens. The old tokens end 30 days after the user became inactive, unless they were kept.",
        ),
      };
    case "owned_objects":
      return {
        what: t("They still own {count} object.|They still own {count} objects.", { count }),
        next: t("Offboard them, and name a new owner."),
      };
    case "namesake":
      return {
        what: t("The directory gave the names of this deleted account to a new account."),
        next: t("If both accounts are the same person's, copy the access to the new account."),
      };
    case "refused_request":
      return {
        what: t("A request of the directory was refused."),
        next: t("Correct the value in the directory, or make the change yourself."),
      };
  }
}

function Who({ user, group }: Finding) {
  if (user) return <UserLink user={user} />;
  return group ? <GroupLink group={group} /> : t("A new user or group");
}

function What(finding: Finding) {
  const { accounts = [], refusal } = finding;
  return (
    <>
      {wordsOf(finding).what}
      <small>
        {accounts.map((user, index) => (
          <span key={user.id}>
            {index > 0 && ", "}
            <UserLink user={user} />
          </span>
        ))}
      </small>
      {refusal && (
        <small>
          {userName(refusal.directory)}, {shortTime(refusal.at)}: {asSentence(refusal.detail)}
        </small>
      )}
    </>
  );
}

export function Leavers({ count, items }: { count: number; items: Finding[] }) {
  const title = t("Unfinished leaving");
  const counted =
    count > items.length
      ? t("{shown} of {total}", { shown: items.length, total: count })
      : t("{count} finding|{count} findings", { count });
  return (
    <Section title={title} actions={<span className="small">{counted}</span>}>
      <Table
        label={title}
        rows={items}
        rowKey={(it) => items.indexOf(it)}
        empty={null}
        isMarked={(it) => it.kind === "access_kept" || it.at_stake === "limits_not_applied"}
        columns={[
          { head: t("Who"), cell: (it) => <Who {...it} /> },
          { head: t("What"), cell: (it) => <What {...it} /> },
          { head: t("Next step"), cell: (it) => wordsOf(it).next },
        ]}
      />
    </Section>
  );
}
