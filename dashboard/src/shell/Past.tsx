// The way into the past, and the bar that says that the pages show it.

import { useRead } from "../api/queries";
import { get } from "../api/requests";
import { closeDialog, Dialog } from "../changes/Dialog";
import { dialog } from "../changes/feedback";
import { Field, Fields, useForm } from "../components/form";
import { Icon } from "../components/Icon";
import { fromLocalInput, fullTime } from "../i18n/format";
import { t } from "../i18n/texts";
import { address, useAddress, useMoment } from "./address";

function MomentDialog() {
  const form = useForm(["at"]);
  const [, setAddress] = useAddress();
  return (
    <Dialog title={t("Look at the past")}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          closeDialog();
          setAddress({ at: fromLocalInput(form.values.at) }, { replace: false });
        }}
      >
        <p className="intro">
          {t(
            "Objects, people, roles and answers are shown as they were. You can also go to a moment from a change in the history.",
          )}
        </p>
        <Fields form={form} error={undefined}>
          <Field name="at" type="datetime-local" step={1} label={t("Moment")} autoFocus />
        </Fields>
        <p className="actions">
          <button className="btn btn--main">{t("Show")}</button>
          <button className="btn" type="button" onClick={closeDialog}>
            {t("Cancel")}
          </button>
        </p>
      </form>
    </Dialog>
  );
}

export function ChooseMoment() {
  return (
    <button className="btn" onClick={() => dialog.set(<MomentDialog />)}>
      <Icon name="clock" />
      <span>{t("Look at the past")}</span>
    </button>
  );
}

export function PastBar() {
  const at = useMoment();
  const [, setAddress] = useAddress();
  const isOffset = at !== undefined && /^\d+$/.test(at);
  const recorded = useRead(isOffset && get("/audit", { query: { to: at, limit: 1 } })).data?.items[0]?.recorded_at;
  if (!at) return null;
  const moment = isOffset
    ? [recorded && fullTime(recorded), t("event {offset}", { offset: at })].filter(Boolean).join(", ")
    : fullTime(at);
  return (
    <div className="note note--past" role="status">
      <Icon name="clock" />
      <p>
        <strong>{t("You are looking at {moment}.", { moment })}</strong> {t("Nothing can be changed here.")}
      </p>
      <a href={`#${address("/history/compare", { from: at })}`}>{t("Compare with now")}</a>
      <button className="btn" onClick={() => setAddress({ at: undefined }, { replace: false })}>
        {t("Back to now")}
      </button>
    </div>
  );
}
