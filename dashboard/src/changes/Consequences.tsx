// Who gains and who loses what by a change, as the server previews it.

import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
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
import { PreviewTable } from "./PreviewTable";
import { RefusedRequests } from "./RefusedRequests";
import { isEmpty } from "./summaryWords";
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
  if (summary.refused_requests?.requests) return true;
  return !isEmpty(summary) || warnings.length > 0;
}

/** Says when the new grants begin and end, for a change without lines that would. */
function timesOfGrants({ events, summary }: Preview): string[] {
  const issued = summary.line_count ? [] : events.filter((event) => event.type === "grant.issued");
  const texts = issued.flatMap(({ payload }) => {
    const { not_before, expires_at } = payload as Pick<Grant, "not_before" | "expires_at">;
    return [
      not_before ? t("The new grant begins on {time}.", { time: fullTime(not_before) }) : [],
      expires_at ? t("The new grant ends on {time}.", { time: fullTime(expires_at) }) : [],
    ].flat();
  });
  return [...new Set(texts)];
}

const CANCELLATIONS = ["escalation.cancelled", "access_request.lapsed"];
const cancelledRequests = ({ events }: Preview) => events.filter((event) => CANCELLATIONS.includes(event.type)).length;

export function Consequences(props: {
  request?: ApiRequest;
  result?: Preview;
  isChecking: boolean;
  object?: CharterObject;
  /** Whether the change approves a request. Its page names an overruled deny itself. */
  isApproval?: boolean;
  /** A heading of the dialog's own, and a table that replaces the usual one if it is given. */
  title?: string;
  children?: ReactNode;
}) {
  const { request, result, isChecking, object, isApproval } = props;
  const { describe } = usePermissions(object);
  const refused = result?.summary.refused_requests;
  const overruled = result?.summary.overruled;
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
      {result?.others_hidden && <p>{t("You may not see the members of groups.")}</p>}
      {!!props.children && <h3>{props.title}</h3>}
      {props.children}
      {!props.children && result?.summary && (
        <PreviewTable
          key={JSON.stringify(request)}
          summary={result.summary}
          request={request && ((page) => preview(request, page))}
          describe={describe}
          eligibilities={result.eligibilities?.items.map((it) => it.eligibility)}
        />
      )}
      {result && cancelledRequests(result) > 0 && (
        <p className="preview-end">
          {t("{count} open request is cancelled.|{count} open requests are cancelled.", {
            count: cancelledRequests(result),
          })}
        </p>
      )}
      {refused && (refused.requests > 0 || !!result.summary.losing) && (
        <RefusedRequests refused={refused} describe={describe} />
      )}
      {request && !props.children && !!result?.summary.line_count && (!object || isContainer(object)) && (
        <PreviewMap request={request} describe={describe} />
      )}
      {result && timesOfGrants(result).map((text) => <p key={text}>{text}</p>)}
    </div>
  );
}
