// Who gains and who loses what by a change, as the server previews it.

import { useQuery } from "@tanstack/react-query";
import { isContainer } from "../api/containers";
import { queryOf } from "../api/queries";
import { type ApiRequest, preview } from "../api/requests";
import type { CharterObject, Grant, Schema } from "../api/types";
import { usePermissions } from "../components/catalog";
import { useSettled } from "../components/hooks";
import { asSentence } from "../components/states";
import { fullTime } from "../i18n/format";
import { t } from "../i18n/texts";
import { PreviewMap } from "../screens/map/PreviewMap";
import { OverruledNote } from "./Overruling";
import { RefusedRequests } from "./RefusedRequests";
import { SummaryLines } from "./Summary";
import { isEmpty, numbers } from "./summaryWords";
import { UnservedNote } from "./Unserved";

type Preview = Schema<"PreviewWithUnserved">;

export const previewQuery = (request: ApiRequest) => ({ ...queryOf(preview(request)), gcTime: 0, staleTime: 1_000 });

/** Previews a change 300 ms after its last edit. Until then, there is neither a result nor an error. */
export function usePreview(request: ApiRequest | undefined, isAutomatic = true) {
  const text = request && JSON.stringify(request);
  const isSettled = useSettled(text, 300) === text;
  const query = useQuery({
    ...previewQuery(request ?? { method: "", path: "" }),
    enabled: !!request && isSettled && isAutomatic,
  });
  return {
    request,
    result: query.error ? undefined : query.data,
    error: query.error,
    isChecking: !!request && query.isPending && (isAutomatic || query.isFetching),
  };
}

/** Whether a preview has something that the user should read before they save. */
export function hasConsequences({ summary, warnings = [] }: Preview): boolean {
  if (summary?.refused_requests?.requests) return true;
  return !summary || !isEmpty(summary) || warnings.length > 0;
}

/** The numbers for the button that saves. A screen reader has heard them from the preview. */
export function SavedNumbers({ result }: { result?: Preview }) {
  const text = result?.summary && numbers(result.summary);
  return text ? <span aria-hidden="true">({text})</span> : null;
}

/** Says when the new grants begin and end, for a change without lines that would. */
function timesOfGrants({ events, summary }: Preview): string[] {
  const issued = summary?.line_count ? [] : events.filter((event) => event.type === "grant.issued");
  const texts = issued.flatMap(({ payload }) => {
    const { not_before, expires_at } = payload as Pick<Grant, "not_before" | "expires_at">;
    return [
      not_before ? t("The new grant begins on {time}.", { time: fullTime(not_before) }) : [],
      expires_at ? t("The new grant ends on {time}.", { time: fullTime(expires_at) }) : [],
    ].flat();
  });
  return [...new Set(texts)];
}

export function Consequences(props: {
  request?: ApiRequest;
  result?: Preview;
  isChecking: boolean;
  object?: CharterObject;
  /** Whether the change approves a request. Its page names an overruled deny itself, and no one is expected to lose. */
  isApproval?: boolean;
}) {
  const { request, result, isChecking, object, isApproval } = props;
  const { describe } = usePermissions(object);
  const refused = result?.summary?.refused_requests;
  const lastWeek = refused && <RefusedRequests refused={refused} describe={describe} />;
  // Refused requests are a warning. That there are none must not push who gains out of sight.
  const refusesRequests = !!refused?.requests;
  const overruled = result?.summary?.overruled;
  const unserved = result?.unserved ?? [];
  const shownAsNotes = [overruled, ...unserved].map((it) => it?.warning);
  const warnings = result?.warnings?.filter((warning) => !shownAsNotes.includes(warning));
  return (
    <div className="consequences" aria-live="polite" aria-busy={isChecking}>
      {isChecking && <p className="quiet">{t("Checking who gains and who loses…")}</p>}
      {overruled && !isApproval && <OverruledNote overruled={overruled} />}
      {unserved.map((it) => (
        <UnservedNote key={JSON.stringify([it.application, it.subject])} unserved={it} />
      ))}
      {warnings?.map((warning) => (
        <p key={warning}>
          <strong className="marked">{asSentence(warning)}</strong>
        </p>
      ))}
      {refusesRequests && lastWeek}
      {result?.others_hidden && <p>{t("You may not see the members of groups.")}</p>}
      {result?.summary && (
        <SummaryLines
          key={JSON.stringify(request)}
          summary={result.summary}
          request={request && ((page) => preview(request, page))}
          describe={describe}
          expectsNoLoss={isApproval}
        />
      )}
      {request && !!result?.summary?.line_count && (!object || isContainer(object)) && (
        <PreviewMap request={request} describe={describe} />
      )}
      {result && timesOfGrants(result).map((text) => <p key={text}>{text}</p>)}
      {!refusesRequests && !!result?.summary?.losing && lastWeek}
    </div>
  );
}
