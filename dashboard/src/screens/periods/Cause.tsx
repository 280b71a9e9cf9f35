// What began or ended a period: when, who, and why.

import type { Schema } from "../../api/types";
import { CommandSentence, reasonOf } from "../../components/commands";
import { datedTime, fullTime } from "../../i18n/format";
import { t, type Text } from "../../i18n/texts";
import { address, Link } from "../../shell/address";
import type { Drawing } from "./drawing";
import type { Period } from "./rows";
import { actorName } from "../../components/origins";

interface Props {
  period: Period;
  end: "began" | "ended";
  drawing: Drawing;
  /** On paper, a column says which end it is, and each time has its year. */
  isPrinted?: boolean;
}

const COMMANDS: Partial<Record<string, Text>> = {
  "grant.issued": "{name} issued a grant.",
  "grant.revoked": "{name} revoked a grant.",
  "group.member_added": "{name} added them to a group.",
  "group.member_removed": "{name} removed them from a group.",
};

function commandText({ actor, type }: Schema<"PeriodCommand">): string {
  return t(COMMANDS[type] ?? "{name} made a change ({type}).", { name: actorName(actor), type });
}

function issuedText(grant: Schema<"PeriodGrant"> | undefined): string | undefined {
  return (
    grant &&
    t("{name} issued the grant on {time}.", { name: actorName(grant.issued_by), time: datedTime(grant.issued_at) })
  );
}

function plannedText(end: Props["end"], grants: Schema<"PeriodGrant">[]): string {
  const isDeny = grants[0]?.kind === "deny";
  if (end === "ended") return isDeny ? t("A deny began, as planned.") : t("The grant expired, as planned.");
  return isDeny
    ? t("A deny expired, as planned.")
    : `${t("The grant began, as planned.")} ${issuedText(grants[0]) ?? ""}`;
}

export function Cause({ period, end, drawing, isPrinted }: Props) {
  const cause = period[end];
  if (!cause) {
    return (
      <div>
        <p className="cause-time">
          <b>{end === "began" ? t("Began before this period") : t("Did not end in this period")}</b>
        </p>
        {end === "began" && <p>{issuedText(period.through[0])}</p>}
      </div>
    );
  }
  const { at, command, grants = [] } = cause;
  const summary = command && drawing.commands.get(command.first_offset);
  const offset = String(command?.offset);
  const time = command ? (
    <Link to={address("/history", { from: offset, to: offset })}>{fullTime(at)}</Link>
  ) : (
    fullTime(at)
  );
  const plain = command ? commandText(command) : plannedText(end, grants);
  // The sentence of a mixed command is about its first change, which may have nothing to do with this period.
  const isAboutPeriod = summary && (summary.action !== "several" || summary.main.offset === command.offset);
  const reason = (summary && reasonOf(summary)) || cause.reason;
  // The reason for an expired grant is the reason why it began.
  const showsReason = reason && (command !== undefined || reason !== period.began?.reason || end === "began");
  return (
    <div>
      <p className="cause-time">
        {isPrinted ? (
          <b>{datedTime(at)}</b>
        ) : (
          <>
            <b>{end === "began" ? t("Began") : t("Ended")}</b> {time}
          </>
        )}
      </p>
      <p>
        {isAboutPeriod ? (
          <>
            <CommandSentence command={summary} describe={drawing.describe} />.
          </>
        ) : (
          plain
        )}
        {showsReason && <q>{reason}</q>}
      </p>
    </div>
  );
}
