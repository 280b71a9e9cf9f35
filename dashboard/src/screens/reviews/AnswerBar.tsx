// The bar below an open review: what is marked, and the answers to many items at once.

import { useRef } from "react";
import { createPortal } from "react-dom";
import { Change } from "../../changes/Change";
import { few } from "../../changes/summaryWords";
import { usePermissions } from "../../components/catalog";
import { Field } from "../../components/form";
import { useSaveKey } from "../../components/hooks";
import { t } from "../../i18n/texts";
import { useCaller } from "../../shell/caller";
import { keepButtonId } from "./Answer";
import { type Marks, MARKS_MAX } from "./marks";
import { answerRequest, isDoubtful, type Item, type Review } from "./review";
import { itemName } from "./words";

interface Props {
  review: Review;
  /** The items on the screen. */
  items: Item[];
  marks: Marks;
  onSaved?: () => void;
}

const numbersOf = (items: Item[]) => items.map((item) => item.number);

const NOTE = <Field name="note" label={t("Note, kept in the evidence")} maxLength={1_000} />;

function KeepAll({ review, items, onSaved }: Props) {
  const me = useCaller().user.id;
  const count = items.length;
  const doubtful = items.filter(isDoubtful).length;
  const ofOthers = items.filter((it) => it.reviewer?.id !== me).length;
  const warnings = [
    doubtful > 0 ? t("Unused, or held by someone who is not active: {count}.", { count: doubtful }) : [],
    ofOthers > 0 ? t("Meant for another reviewer: {count}.", { count: ofOthers }) : [],
  ].flat();
  return (
    <Change
      label={t("Keep the {count} open on this page", { count })}
      title={t("Keep {count} item|Keep {count} items", { count })}
      about={
        <>
          {t("You confirm that this access is still needed.")}{" "}
          {warnings.length > 0 && <strong className="marked">{warnings.join(" ")}</strong>}
        </>
      }
      submit={t("Keep")}
      done={t("{count} item is kept.|{count} items are kept.", { count })}
      subject={review.name}
      preview="none"
      withoutReason
      fields={NOTE}
      request={({ note }) => answerRequest(review, { keep: numbersOf(items), note })}
      onDone={onSaved}
    />
  );
}

function RevokeMarked({ review, marks, onSaved }: Props) {
  const { describe } = usePermissions();
  const count = marks.items.length;
  const names = marks.items.map((item) => itemName(item, describe));
  return (
    <Change
      main
      isWide
      label={t("Preview and revoke")}
      title={t("Revoke {count} item|Revoke {count} items", { count })}
      about={<p className="line-by-line">{few(names, count, undefined, "\n")}</p>}
      submit={t("Revoke")}
      done={t("{count} item is revoked.|{count} items are revoked.", { count })}
      subject={review.name}
      withoutReason
      fields={NOTE}
      request={({ note }) => answerRequest(review, { revoke: numbersOf(marks.items), note })}
      onDone={() => {
        marks.clear();
        onSaved?.();
      }}
    />
  );
}

/** The rows are not in the order of their numbers, so the document says which is the first. */
function focusFirstOf(items: Item[]) {
  document.querySelector<HTMLElement>(items.map((item) => `#${keepButtonId(item)}`).join())?.focus();
}

export function AnswerBar(props: Props) {
  const { review, items, marks } = props;
  const { kept, open, answerable } = review.counts;
  const marked = marks.items.length;
  const waiting = items.filter((it) => it.can_answer && it.state === "open" && !marks.has(it));
  const bar = useRef<HTMLElement>(null);
  // By the Tab key, the bar is hundreds of steps away.
  useSaveKey(() => bar.current?.querySelector<HTMLElement>(".btn--main")?.focus());
  if (answerable === 0 && marked === 0) return null;
  const markedOpen = marks.items.filter((it) => it.state === "open").length;
  const rest = { kept: kept - (marked - markedOpen), open: Math.max(0, open - markedOpen) };
  return createPortal(
    <section ref={bar} className="answer-bar" aria-label={t("Your answers")}>
      <div>
        <h2 aria-live="polite">
          <span className={marked > 0 ? "marked" : undefined}>{t("{count} to revoke", { count: marked })}</span>,{" "}
          {t("{kept} kept, {open} open", rest)}
        </h2>
        <p className="small">
          {marks.isFull
            ? t("At most {count} items are revoked at once.", { count: MARKS_MAX })
            : t("Keeping an item is saved at once. You see a preview before anything is revoked.")}
        </p>
      </div>
      <div className="actions">
        {waiting.length > 0 && (
          <>
            <KeepAll {...props} items={waiting} />
            <button
              className={marked > 0 ? "btn to-next" : "btn btn--main to-next"}
              onClick={() => focusFirstOf(waiting)}
            >
              {t("Go to the next open")}
            </button>
          </>
        )}
        {marked > 0 && <RevokeMarked {...props} />}
      </div>
    </section>,
    document.getElementById("dock") ?? document.body,
  );
}
