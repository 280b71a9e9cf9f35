// The answer to one item. Keeping is saved at once, and revoking only marks it.

import { refresh } from "../../api/queries";
import { useSave } from "../../changes/save";
import { isDeny } from "../../components/grantWords";
import { Icon } from "../../components/Icon";
import { userName } from "../../components/names";
import { ErrorText } from "../../components/states";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import type { Marks } from "./marks";
import { answerRequest, type Item, type Review } from "./review";
import { type Describe, itemName, remainingText, ROLE_GREW, STATES, stayText } from "./words";

export interface AnswerProps {
  review: Review;
  item: Item;
  marks: Marks;
  describe: Describe;
  onKept?: (item: Item) => void;
}

export const keepButtonId = (item: Item) => `keep-${item.number}`;

/** These are no radio buttons, because an arrow key would then save an answer. */
function KeepOrRevoke({ review, item, marks, describe, onKept }: AnswerProps) {
  const save = useSave();
  const isMarked = marks.has(item);
  const isKept = item.state === "kept" || save.isSuccess;
  const keep = async () => {
    if (!isKept) {
      await save.mutateAsync({ request: answerRequest(review, { keep: [item.number] }) });
      onKept?.(item);
    }
    if (isMarked) marks.remove(item);
    await refresh();
  };
  return (
    <>
      <div className="keep" role="group" aria-label={itemName(item, describe)}>
        <button
          id={keepButtonId(item)}
          aria-pressed={isKept && !isMarked}
          aria-busy={save.isPending}
          // The mutation keeps its error, and the row shows it.
          onClick={() => save.isPending || void Promise.allSettled([keep()])}
        >
          <Icon name="ok" />
          {t("Keep")}
        </button>
        <button
          aria-pressed={isMarked}
          disabled={marks.isFull && !isMarked}
          onClick={() => (isMarked ? marks.remove(item) : marks.add(item))}
        >
          <Icon name="close" />
          {isDeny(item) ? t("Lift") : t("Revoke")}
        </button>
      </div>
      {save.error && (
        <p role="alert">
          <ErrorText error={save.error} />
        </p>
      )}
    </>
  );
}

function remarksOn(item: Item, callerId: string): string[] {
  const { answer, reviewer, stayed_because } = item;
  if (answer) {
    const isObvious = item.can_answer && answer.by.id === callerId;
    return [
      isObvious ? [] : `${userName(answer.by)}, ${shortTime(answer.at)}`,
      answer.shares_keeper ? t("One user may control both accounts.") : [],
      answer.note ? `“${answer.note}”` : [],
    ].flat();
  }
  if (stayed_because) return [stayText(stayed_because)];
  if (item.state !== "open") return [];
  return [
    item.own ? t("It is your own access.") : [],
    item.without_reviewer ? t("Another administrator has to review it.") : [],
    reviewer && reviewer.id !== callerId ? t("It waits for {name}.", { name: userName(reviewer) }) : [],
  ].flat();
}

export function Answer(props: AnswerProps) {
  const { item } = props;
  const remarks = remarksOn(item, useCaller().user.id);
  return (
    <>
      {item.can_answer ? <KeepOrRevoke {...props} /> : <b>{STATES[item.state]}</b>}{" "}
      {item.still_has && (
        <small>
          <strong>{remainingText(item.still_has)}</strong>
        </small>
      )}{" "}
      {item.role_grew && (
        <small>
          <strong>{ROLE_GREW}</strong>
        </small>
      )}
      {remarks.length > 0 && <small>{remarks.join(" ")}</small>}
    </>
  );
}
