// The button that fills an empty installation with the made-up company, and its dialog.

import { useMutation } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import { MANY_CHANGES } from "../../api/live";
import { refresh } from "../../api/queries";
import { DialogButton } from "../../changes/Change";
import { closeDialog, Dialog } from "../../changes/Dialog";
import { ErrorText, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { leaveGuard } from "../../shell/history";
import { CompanyLoader } from "./company";

/** Half a company can only be completed by the page that began it. */
function useStay(isNeeded: boolean) {
  useEffect(() => {
    if (!isNeeded) return;
    const warn = (event: Event) => event.preventDefault();
    addEventListener("beforeunload", warn);
    leaveGuard.set(() => true);
    return () => {
      removeEventListener("beforeunload", warn);
      leaveGuard.set(undefined);
    };
  }, [isNeeded]);
}

function CompanyDialog() {
  const [loader] = useState(() => new CompanyLoader());
  const [percent, setPercent] = useState<number>();
  const load = useMutation({
    mutationKey: MANY_CHANGES,
    mutationFn: () => loader.run((done, total) => setPercent(Math.floor((100 * done) / total))),
    onSettled: () => void refresh(),
  });
  useStay(load.isPending);
  const hasBegun = percent !== undefined;
  return (
    <Dialog title={t("Load a made-up company")} isLocked={load.isPending}>
      <p className="intro">
        {t(
          "Its people, groups and servers are invented. They stay in the history for good, so use an installation that you can throw away.",
        )}
      </p>
      {hasBegun && !load.isSuccess && <progress aria-label={t("Progress")} max={100} value={percent} />}
      {load.error && (
        <Note icon="warn" alert>
          {hasBegun && `${t("The company is incomplete.")} `}
          <ErrorText error={load.error} />
        </Note>
      )}
      <div role="status">
        {load.isSuccess && <Note icon="ok">{[t("The company is there."), ...load.data].join(" ")}</Note>}
      </div>
      <p className="actions">
        <button
          className="btn btn--main"
          aria-busy={load.isPending}
          onClick={() => (load.isSuccess ? closeDialog() : load.isPending || load.mutate())}
        >
          {load.isSuccess ? t("Look around") : load.isError && hasBegun ? t("Continue") : t("Load")}
        </button>
        {!load.isPending && !load.isSuccess && (
          <button className="btn" autoFocus onClick={closeDialog}>
            {t("Cancel")}
          </button>
        )}
      </p>
    </Dialog>
  );
}

export function LoadCompany() {
  return (
    <DialogButton label={t("Load the company")}>
      <CompanyDialog />
    </DialogButton>
  );
}
