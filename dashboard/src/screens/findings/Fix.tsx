// The fix of a finding. The server names its requests, and each goes through the ordinary preview.

import { useState } from "react";
import { useRead } from "../../api/queries";
import { type ApiRequest, get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { ChangeDialog, DialogButton } from "../../changes/Change";
import { closeDialog, Dialog } from "../../changes/Dialog";
import { dialog } from "../../changes/feedback";
import { useOrdinaryGroups } from "../../components/choices";
import { type Choice, Picker } from "../../components/Picker";
import { Failure, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { type Finding, KINDS } from "./words";

interface FixProps {
  finding: Finding;
  name: string;
  days: number;
}

function requestOf({ method, path, body, if_match }: Schema<"FixStep">): ApiRequest {
  return { method, path, body, version: if_match ? Number(if_match.replaceAll('"', "")) : undefined };
}

function Step({ index, ...props }: FixProps & { index: number }) {
  const { kind, fix } = props.finding;
  const step = fix[index];
  const next = index + 1;
  const isLast = next === fix.length;
  const position = { step: next, steps: fix.length };
  return (
    <ChangeDialog
      title={KINDS[kind].fix}
      about={
        <>
          <p>{props.name}</p>
          {fix.length > 1 && <p>{t("Step {step} of {steps}. Each is saved by itself.", position)}</p>}
        </>
      }
      submit={isLast ? t("Save") : t("Save and continue")}
      done={isLast ? t("The finding is fixed.") : t("Step {step} of {steps} is saved.", position)}
      request={() => step && requestOf(step)}
      onDone={isLast ? undefined : () => dialog.set(<Step key={next} {...props} index={next} />)}
    />
  );
}

function ChooseApprovers({ finding, name, days }: FixProps) {
  const [approvers, setApprovers] = useState<Choice>();
  const query = useRead(approvers && get("/findings", { query: { id: finding.id, days, approvers: approvers.id } }));
  const withFix = query.data?.items.find((it) => it.fix.length > 0);
  return (
    <Dialog title={KINDS[finding.kind].fix}>
      <p className="intro">{name}</p>
      <Picker
        label={t("Group that approves")}
        useChoices={useOrdinaryGroups}
        value={approvers}
        onChange={setApprovers}
      />
      {query.error && <Failure error={query.error} />}
      {query.data && !withFix && <Note alert>{t("This finding has no fix any more.")}</Note>}
      <p className="actions">
        <button
          className="btn btn--main"
          disabled={!withFix}
          onClick={withFix && (() => dialog.set(<Step finding={withFix} name={name} days={days} index={0} />))}
        >
          {t("Continue")}
        </button>
        <button className="btn" onClick={closeDialog}>
          {t("Cancel")}
        </button>
      </p>
    </Dialog>
  );
}

export function Fix(props: FixProps) {
  const { kind, fix, needs_approvers } = props.finding;
  if (props.finding.grant?.owner_grant)
    return <span className="small">{t("Transfer the object to another owner")}</span>;
  if (props.finding.user) return <span className="small">{t("They add the factor themselves")}</span>;
  if (fix.length === 0 && !needs_approvers) return <span className="small">{t("One administrator has to stay")}</span>;
  return (
    <DialogButton label={KINDS[kind].fix} of={props.name}>
      {needs_approvers ? <ChooseApprovers {...props} /> : <Step {...props} index={0} />}
    </DialogButton>
  );
}
