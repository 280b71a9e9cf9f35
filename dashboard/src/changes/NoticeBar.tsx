// Says that the last change was made, with its warnings, and offers to undo it.

import { useQuery } from "@tanstack/react-query";
import { type ReactNode, useEffect, useState } from "react";
import { useRead } from "../api/queries";
import { type ApiRequest, get, post } from "../api/requests";
import type { AuditEntry, Schema } from "../api/types";
import { Command, isAboutApp, Sentence } from "../components/auditEntries";
import { usePermissions } from "../components/catalog";
import { Icon } from "../components/Icon";
import { asSentence } from "../components/states";
import { t } from "../i18n/texts";
import { usePath } from "../shell/address";
import { useCaller } from "../shell/caller";
import { Change } from "./Change";
import { previewQuery } from "./Consequences";
import { type Notice, notice, useNotice } from "./feedback";

export const undoRequest = (offset: number) => post("/history/undo", { body: { offset } });

/** An undo in the log would leave a module's own data behind, and an app's bucket. */
export const isUndoneHere = (entry: AuditEntry) => entry.via !== "module" && !isAboutApp(entry);

export function Undo({ request, about, of }: { request: ApiRequest; about: ReactNode; of?: string }) {
  return (
    <Change
      label={t("Undo")}
      of={of}
      title={t("Undo this change")}
      about={about}
      done={t("The change is undone.")}
      request={() => request}
    />
  );
}

function warningsOf(response: unknown): string[] {
  const { warnings = [], issued = [] } = (response ?? {}) as {
    warnings?: (string | Schema<"DeployWarning">)[];
    issued?: unknown[];
  };
  return [...warnings.map((it) => (typeof it === "string" ? it : it.text)), ...issued.flatMap(warningsOf)];
}

/** How many events of the last change are read to name it. */
const EVENTS_READ = 20;

/** Names a change by its newest event that is no mere consequence. */
function Summary({ entries }: { entries: AuditEntry[] }) {
  const { describe } = usePermissions();
  const chosen = entries.filter((it) => it.undoable);
  const isConsequence = ({ type, old, new: after }: AuditEntry) =>
    /^access_review\.(items_listed|terms_set)$/.test(type) ||
    /^(grant|credential|history)\./.test(type) ||
    (type.startsWith("factor.") && Object.values({ ...old, ...after }).includes("recovery_codes"));
  const entry = chosen[0] ?? entries.find((it) => !isConsequence(it)) ?? entries[0];
  return (
    entry && (
      <>
        <Sentence entry={entry} describe={describe} />
        {chosen.length > 1 ? ", …" : "."}
      </>
    )
  );
}

/** A notice belongs to the page that the change led to. Elsewhere, its undo would seem to be about that page. */
function useEndOnLeaving() {
  const path = usePath();
  const [firstPath] = useState(path);
  useEffect(() => {
    if (path !== firstPath) notice.set(undefined);
  }, [path, firstPath]);
}

function LastChange({ message, subject, receipt, inverse }: Notice) {
  useEndOnLeaving();
  const query = { to: String(receipt.version), limit: EVENTS_READ };
  const entries = useRead(useCaller().can("core.audit.read") && get("/audit", { query }));
  // A request that had nothing to change has the version of an earlier change, which is not the user's to undo here.
  const own = entries.data?.items.filter((it) => it.request_id === receipt.requestId) ?? [];
  const entry = own[0];
  const isOwn = entry?.offset === receipt.version && isUndoneHere(entry);
  const undo = isOwn ? undoRequest(receipt.version) : entries.isLoading ? undefined : inverse;
  const undoable = useQuery({ ...previewQuery(undo ?? undoRequest(0)), enabled: undo !== undefined });
  const count = receipt.credentialsEnded;
  const ended =
    count > 0
      ? [
          t(
            "{count} credential that another user made has ended.|{count} credentials that other users made have ended.",
            { count },
          ),
        ]
      : [];
  const warnings = [...warningsOf(receipt.response).map(asSentence), ...ended];
  return (
    <div className="note">
      <Icon name={warnings.length > 0 ? "warn" : "ok"} />
      <p>
        <strong>{message}</strong> {entry ? <Summary entries={own} /> : subject && !entries.isLoading && `(${subject})`}{" "}
        {warnings.join(" ")}
      </p>
      {undo && undoable.isSuccess && <Undo request={undo} about={isOwn ? <Command entry={entry} /> : message} />}
      <button className="btn btn--bare" onClick={() => notice.set(undefined)}>
        {t("Dismiss")}
      </button>
    </div>
  );
}

export function NoticeBar() {
  const last = useNotice();
  return (
    <div className="notice" role="status" aria-label={t("Last change")}>
      {last && <LastChange key={last.receipt.requestId} {...last} />}
    </div>
  );
}
