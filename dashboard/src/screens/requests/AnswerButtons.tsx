// The yes and the no to a request of either kind. On a phone they stay at the bottom of the screen.

import type { ReactNode } from "react";
import { refresh } from "../../api/queries";
import type { ApiRequest } from "../../api/requests";
import { notice } from "../../changes/feedback";
import type { useOverruling } from "../../changes/Overruling";
import type { useSave } from "../../changes/save";
import { t } from "../../i18n/texts";

interface Props<Response> {
  /** What the notice names. */
  subject: string;
  /** The notice after a yes, if the access begins with it. */
  result?: string;
  save: ReturnType<typeof useSave<Response>>;
  overruling: ReturnType<typeof useOverruling>;
  /** Each is missing while that answer can't be given. */
  approval?: ApiRequest<Response>;
  refusal?: ApiRequest<Response>;
  /** The text of the yes. */
  children: ReactNode;
}

export function AnswerButtons<Response>(props: Props<Response>) {
  const { subject, result, save, overruling, approval, refusal, children } = props;
  const answer = async (request: ApiRequest<Response>, message: string, reason?: string) => {
    notice.set({ message, subject, isWhole: message === result, receipt: await save.mutateAsync({ request, reason }) });
    await refresh();
  };
  // The mutation keeps its error, and the form shows it.
  const send = (request: ApiRequest<Response> | undefined, message: string, reason?: string) => {
    if (request && !save.isPending && !save.isSuccess) void Promise.allSettled([answer(request, message, reason)]);
  };
  return (
    <div className="actions actions--start answer-buttons">
      {overruling.box}
      <button
        className="btn btn--main"
        aria-busy={save.isPending}
        disabled={!approval || overruling.isUnconfirmed}
        onClick={() => send(approval, result ?? t("You approved the request."), overruling.recorded())}
      >
        {children}
      </button>
      <button className="btn" disabled={!refusal} onClick={() => send(refusal, t("The request is declined."))}>
        {t("Decline")}
      </button>
    </div>
  );
}
