// The rows of a review: who has what, whether they use it, what revoking it would do, and the answer.

import { usePermissions } from "../../components/catalog";
import { DenyMark, isDeny } from "../../components/grantWords";
import { SubjectLink, subjectName } from "../../components/names";
import { Note } from "../../components/states";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { givenBy } from "../../components/origins";
import { Answer, type AnswerProps } from "./Answer";
import { IfRevoked } from "./IfRevoked";
import { isDoubtful, type Item } from "./review";
import { CHANGES, contentOf, holderName, termsOf, UNKNOWN_USE } from "./words";

const PARTS = {
  first: { title: t("Look at these first"), about: t("unused, or held by someone who is not active") },
  changed: { title: t("New or changed"), about: t("no earlier review kept them as they are") },
  unchanged: { title: t("Unchanged"), about: t("as their last review kept them") },
};

function partOf(item: Item) {
  if (isDoubtful(item)) return PARTS.first;
  return item.since_last === "unchanged" ? PARTS.unchanged : PARTS.changed;
}

function LastUse({ item }: { item: Item }) {
  const hasDecisions = useCaller().can("core.audit.read") && item.kind === "grant";
  if (!item.last_use) return null;
  const { state, at = "", since, cause } = item.last_use;
  switch (state) {
    case "used":
      return (
        <>
          {hasDecisions ? (
            <Link to={address("/history/decisions", { grant: item.id })}>{shortTime(at)}</Link>
          ) : (
            shortTime(at)
          )}{" "}
          {isDeny(item) && <small>{t("it refused a request")}</small>}
        </>
      );
    case "unused":
      return (
        <>
          {isDeny(item) ? t("Refused nothing") : <b>{t("Not used")}</b>}{" "}
          {since && <small>{t("since {time}", { time: shortTime(since) })}</small>}
        </>
      );
    case "not_known":
      return (
        <>
          <span className="quiet">{cause === "checked_by_charter" ? t("Not recorded") : t("Not known")}</span>{" "}
          {cause && cause !== "checked_by_charter" && <small>{UNKNOWN_USE[cause]}</small>}
        </>
      );
  }
}

function Holder({ item }: { item: Item }) {
  const { subject, members: count, subject_inactive } = item;
  return (
    <>
      {subjectName(subject) ? <SubjectLink subject={subject} /> : holderName(item)}{" "}
      {subject.group && (
        <small>{count === undefined ? t("group") : t("{count} member|{count} members", { count })}</small>
      )}
      {subject_inactive && <small>{item.subject_invited ? t("invited") : t("the account is not active")}</small>}
    </>
  );
}

function Row(props: AnswerProps) {
  const { review, item, marks, describe } = props;
  const isWaiting = item.can_answer && item.state === "open" && !marks.has(item);
  return (
    <tr className={isWaiting ? "changed" : undefined}>
      <th scope="row">
        <Holder item={item} />
      </th>
      <td>
        <DenyMark grant={item} />
        {contentOf(item, describe)} <small>{termsOf(item)}</small>
        {item.origin && <small>{givenBy(item.origin)}</small>}
      </td>
      <td data-of={t("Last used")}>
        <LastUse item={item} />
      </td>
      <td data-of={t("Since its last review")} className={item.since_last === "changed" ? undefined : "quiet"}>
        {CHANGES[item.since_last]}
      </td>
      {review.state === "open" && (
        <td data-of={t("If you revoke it")}>{item.can_answer && <IfRevoked review={review} item={item} />}</td>
      )}
      <td>
        <Answer {...props} />
      </td>
    </tr>
  );
}

interface TableProps extends Omit<AnswerProps, "item" | "describe"> {
  items: Item[];
  isPaged?: boolean;
}

export function ItemTable({ items, isPaged, ...shared }: TableProps) {
  const { describe } = usePermissions();
  if (items.length === 0) return <Note>{t("There is no such item.")}</Note>;
  const isOpen = shared.review.state === "open";
  const whileOpen = isOpen ? [t("If you revoke it")] : [];
  const heads = [t("Who"), t("Has"), t("Last used"), t("Since its last review"), ...whileOpen, t("Decision")];
  const parts = Object.values(PARTS)
    .map((part) => ({ ...part, rows: items.filter((item) => partOf(item) === part) }))
    .filter((part) => part.rows.length > 0);
  return (
    <table className="review-items" aria-label={t("Items")}>
      <thead>
        <tr>
          {heads.map((head) => (
            <th key={head} scope="col">
              {head}
            </th>
          ))}
        </tr>
      </thead>
      {parts.map(({ title, about, rows }) => (
        <tbody key={title}>
          {isOpen && (
            <tr className="part">
              <th colSpan={heads.length} scope="rowgroup">
                {title}{" "}
                <span>{isPaged ? t("{count} on this page: {about}", { count: rows.length, about }) : about}</span>
              </th>
            </tr>
          )}
          {rows.map((item) => (
            <Row key={item.number} item={item} describe={describe} {...shared} />
          ))}
        </tbody>
      ))}
    </table>
  );
}
