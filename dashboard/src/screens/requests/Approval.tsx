// How a request of either kind is answered: what a yes would give, for how long, and both answers.

import { type ReactNode, useState } from "react";
import type { ApiRequest } from "../../api/requests";
import type { ScopeRef } from "../../api/types";
import { attempt } from "../../changes/Change";
import { usePreview } from "../../changes/Consequences";
import { OverruledNote, SOME_DENY, useOverruling } from "../../changes/Overruling";
import { useSave } from "../../changes/save";
import { Fields, TextField, useForm } from "../../components/form";
import { useNow } from "../../components/hooks";
import { Section } from "../../components/layout";
import { LengthFields, NO_END, secondsOf } from "../../components/lengths";
import { fullTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { AnswerButtons } from "./AnswerButtons";

interface Terms {
  /** How long the access lasts. It is missing for access without an end. */
  seconds?: number;
  reason?: string;
}

interface Props<Response> {
  /** What the notice names after the answer. */
  subject: string;
  /** Who gets what by an approval. */
  receiver: { user: string; role: string };
  /** The seconds that the requester asked for. They are missing for access without an end. */
  asked?: number;
  /** Whether the access begins only after this approval, such as with a further approval. */
  startsLater?: boolean;
  overrulesDeny?: boolean;
  /** Where the overruled denies lie. */
  denyPlaces?: ScopeRef[];
  /** Returns the request that approves. It returns nothing if the request can't be approved. */
  approval: (terms: Terms) => ApiRequest<Response> | undefined;
  refusal: (reason: string) => ApiRequest<Response>;
  /** What the approver should know about a no. */
  aboutRefusal?: string;
  /** Shows what a yes would give. */
  effects: (previewed: ReturnType<typeof usePreview>) => ReactNode;
  /** What follows the buttons. */
  more?: ReactNode;
}

export function Approval<Response>(props: Props<Response>) {
  const { asked, startsLater } = props;
  const now = useNow();
  const [start] = useState(Date.now);
  const form = useForm([], { length: String(asked ?? NO_END) });
  const save = useSave<Response>();
  const { reason } = form.values;
  const length = attempt(() => secondsOf(form.values, start));
  const seconds = length.result;
  const approval = (reason?: string) => (length.error ? undefined : props.approval({ seconds, reason }));
  const previewed = usePreview(approval(), !save.isPending && !save.isSuccess);
  // Only an approval that begins the access has a preview that names the denies.
  const overruled = previewed.result?.summary.overruled ?? (props.overrulesDeny ? SOME_DENY : undefined);
  // A request that is known to overrule a deny needs one confirmation, whichever length the approver then chooses.
  const overruling = useOverruling(props.overrulesDeny ? SOME_DENY : overruled);
  const end = seconds === undefined || startsLater ? undefined : fullTime(now + seconds * 1_000);
  const result = end
    ? t("{user} has {role} until {time}.", { ...props.receiver, time: end })
    : t("{user} has {role}.", props.receiver);
  return (
    <>
      {overruled && <OverruledNote overruled={overruled} places={props.denyPlaces} />}
      <div className="cols approval">
        <div>{props.effects(previewed)}</div>
        <div>
          <Section title={t("Your decision")}>
            <Fields form={form} error={length.error ?? save.error ?? (save.isIdle ? previewed.error : undefined)}>
              <TextField name="reason" label={t("Reason")} hint={t("To decline, give a reason.")} />
              {props.aboutRefusal && <p className="small">{props.aboutRefusal}</p>}
              <LengthFields values={form.values} start={start} longest={asked} startsLater={startsLater} />
            </Fields>
            <AnswerButtons
              subject={props.subject}
              result={startsLater ? undefined : result}
              save={save}
              overruling={overruling}
              approval={approval(reason)}
              refusal={reason ? props.refusal(reason) : undefined}
            >
              {end ? t("Approve until {time}", { time: end }) : t("Approve")}
            </AnswerButtons>
          </Section>
          {props.more}
        </div>
      </div>
    </>
  );
}
