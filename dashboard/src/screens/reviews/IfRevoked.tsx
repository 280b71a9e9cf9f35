// What revoking one item would do. Each takes a preview on the server, so only rows in sight ask, one at a time.

import { useQuery } from "@tanstack/react-query";
import { useEffect, useRef, useState } from "react";
import { read } from "../../api/client";
import { preview } from "../../api/requests";
import { headline } from "../../changes/summaryWords";
import { errorMessage } from "../../components/states";
import { t } from "../../i18n/texts";
import { answerRequest, type Item, type Review } from "./review";

interface Props {
  review: Review;
  item: Item;
}

/** Only the first page of lines has last week's requests, which take the longest. */
const ONLY_NUMBERS = { lines: 0, lines_from: 1 };

let lastInLine: Promise<unknown> = Promise.resolve();

function inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
  const result = lastInLine.then(work);
  lastInLine = Promise.allSettled([result]);
  return result;
}

function Numbers({ review, item }: Props) {
  const request = preview(answerRequest(review, { revoke: [item.number] }), ONLY_NUMBERS);
  // Keeping an item changes no access, so only the end of one makes it ask again. The dialog that revokes always does.
  const { data, error } = useQuery({
    queryKey: [request, review.counts.revoked + review.counts.ended],
    queryFn: ({ signal }) => inTurn(() => read(request, signal)),
    staleTime: "static",
    gcTime: 60_000,
  });
  if (error) return <small>{errorMessage(error)}</small>;
  if (!data)
    return (
      <span className="quiet" aria-busy="true">
        …
      </span>
    );
  const { summary, others_hidden } = data;
  const numbers = headline(summary);
  if (numbers) return summary.gaining > 0 ? <b>{numbers}</b> : numbers;
  if (item.kind === "eligibility") return t("This right to ask ends.");
  return (
    <span className="quiet">{summary.exact && !others_hidden ? t("Nothing changes today.") : t("Not known")}</span>
  );
}

export function IfRevoked(props: Props) {
  const element = useRef<HTMLSpanElement>(null);
  const [isInSight, setIsInSight] = useState(false);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => setIsInSight(entries.at(-1)?.isIntersecting ?? false));
    if (element.current) observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  return <span ref={element}>{isInSight && <Numbers {...props} />}</span>;
}
