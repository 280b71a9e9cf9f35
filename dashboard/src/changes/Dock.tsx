// The bar of an editor with unsaved changes. It says who gains and loses, and asks before the page is left.

import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { createPortal, flushSync } from "react-dom";
import { refresh } from "../api/queries";
import type { ApiRequest } from "../api/requests";
import type { CharterObject } from "../api/types";
import { useSaveKey } from "../components/hooks";
import { ErrorText, Note } from "../components/states";
import { rich, t } from "../i18n/texts";
import { leaveGuard, split } from "../shell/history";
import { Consequences, usePreview } from "./Consequences";
import { closeDialog, Dialog } from "./Dialog";
import { dialog, notice } from "./feedback";
import { useOverruling } from "./Overruling";
import { errorOf, useSave } from "./save";

/** The id of the bar's form. A field of the editor names it, so that the browser checks it before saving. */
export const DOCK_FORM = "unsaved-changes";

/** Returns the edits that the user made while others were being saved. */
export function unsaved<Edit>(now: ReadonlyMap<string, Edit>, saved: ReadonlyMap<string, Edit>) {
  return new Map([...now].filter(([key, edit]) => saved.get(key) !== edit));
}

interface DockProps<Response> {
  count: number;
  request: ApiRequest<Response>;
  object?: CharterObject;
  inverse?: (response: Response) => ApiRequest;
  /** The parameters of the address that can change without losing the edits. */
  harmless?: string[];
  /** Whether the page itself shows who gains and loses. */
  isPreviewedAbove?: boolean;
  onSaved: () => void;
  onDiscard: () => void;
}

export function Dock<Response>(props: DockProps<Response>) {
  const { count, request, object, inverse, harmless, onSaved, onDiscard } = props;
  const save = useSave<Response>();
  const [reason, setReason] = useState("");
  const form = useRef<HTMLFormElement>(null);
  const previewed = usePreview(request, !save.isPending && !save.isSuccess);
  const overruling = useOverruling(previewed.result?.summary.overruled);
  const isReady = previewed.result !== undefined && !overruling.isUnconfirmed && !save.isPending && !save.isSuccess;
  const [savedRequest, setSavedRequest] = useState<string>();
  useLeaveWarning(savedRequest !== JSON.stringify(request), harmless);
  // Its undo would seem to be about the new edits.
  useEffect(() => notice.set(undefined), []);
  useSaveKey(() => form.current?.requestSubmit());

  const submit = async () => {
    const receipt = await save.mutateAsync({ request, reason: overruling.recorded(reason) });
    // A user who reads the notice may leave. The mutation reports its success only later.
    flushSync(() => setSavedRequest(JSON.stringify(request)));
    notice.set({
      message: t("{count} change saved.|{count} changes saved.", { count }),
      subject: object?.name,
      receipt,
      inverse: inverse?.(receipt.response),
    });
    // The edits stay on the screen until the saved state is there.
    await refresh();
    onSaved();
    save.reset();
    setSavedRequest(undefined);
    setReason("");
  };
  const error = save.isPending || save.isSuccess ? undefined : (errorOf(save, request) ?? previewed.error);
  const summary = rich("{changes}, not saved", {
    changes: <span className="marked">{t("{count} change|{count} changes", { count })}</span>,
  });
  return createPortal(
    <>
      <button className="dock-jump" onClick={() => form.current?.querySelector("input")?.focus()}>
        {summary}
        <b>{t("Review")}</b>
      </button>
      <form
        ref={form}
        id={DOCK_FORM}
        className="dock"
        aria-label={t("Unsaved changes")}
        onSubmit={(event) => {
          event.preventDefault();
          // The mutation keeps its error, and the bar shows it.
          if (isReady) void Promise.allSettled([submit()]);
        }}
      >
        <div className="dock-sum">
          <h2>{summary}</h2>
          <p className="small">{t("Nothing changes until you save.")}</p>
        </div>
        <div className="dock-result" tabIndex={0} role="group" aria-label={t("Consequences")}>
          {error && (
            <Note icon="warn" alert>
              <ErrorText error={error} />
            </Note>
          )}
          {!props.isPreviewedAbove && <Consequences {...previewed} object={object} />}
        </div>
        <div>
          <label className="field">
            <span className="label">{t("Reason, kept in the history")}</span>
            <input className="in" maxLength={250} value={reason} onChange={(event) => setReason(event.target.value)} />
          </label>
          {overruling.box}
          <p className="actions">
            <button className="btn btn--main" disabled={!isReady}>
              {t("Save {count} change|Save {count} changes", { count })}
            </button>
            <button className="btn btn--bare" type="button" onClick={onDiscard}>
              {t("Discard")}
            </button>
          </p>
        </div>
      </form>
    </>,
    document.getElementById("dock") ?? document.body,
  );
}

function askToLeave(leave: () => void) {
  const discard = () => {
    leaveGuard.set(undefined);
    closeDialog();
    leave();
  };
  dialog.set(
    <Dialog title={t("Leave without saving?")} isAlert>
      <p>{t("Your changes on this page are not saved.")}</p>
      <p className="actions">
        <button className="btn btn--main" autoFocus onClick={closeDialog}>
          {t("Stay")}
        </button>
        <button className="btn" onClick={discard}>
          {t("Leave and discard")}
        </button>
      </p>
    </Dialog>,
  );
}

export function useLeaveWarning(isUnsaved: boolean, harmless: string[] | undefined) {
  // The warning has to change together with the screen, and other effects run after that is drawn.
  useLayoutEffect(() => {
    if (!isUnsaved) return;
    const page = (address: string) => {
      const { path, parameters } = split(address);
      return JSON.stringify([path, Object.entries(parameters).filter(([name]) => !harmless?.includes(name))]);
    };
    leaveGuard.set((from, to, leave) => {
      const isLeaving = page(from) !== page(to);
      if (isLeaving) askToLeave(leave);
      return isLeaving;
    });
    const warn = (event: Event) => event.preventDefault();
    addEventListener("beforeunload", warn);
    return () => {
      leaveGuard.set(undefined);
      removeEventListener("beforeunload", warn);
    };
  }, [isUnsaved, harmless]);
}
