// Says that the last change was made, with its warnings, and offers to undo it.

import { useQuery } from "@tanstack/react-query";
import { type ReactNode, useEffect, useState } from "react";
import { useRead } from "../api/queries";
import { type ApiRequest, get, post } from "../api/requests";
import type { AuditEntry, Schema } from "../api/types";
import { Command, isAboutApp } from "../components/auditEntries";
import { usePermissions } from "../components/catalog";
import { type AuditCommand, CommandSentence } from "../components/commands";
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

/** The last change is looked for among so many commands, because other commands may follow it at once. */
const COMMANDS_READ = 5;

function Summary({ command }: { command: AuditCommand }) {
  return (
    <>
      <CommandSentence command={command} describe={usePermissions().describe} />.
    </>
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

function LastChange({ message, subject, isWhole, receipt, inverse }: Notice) {
  useEndOnLeaving();
  const query = { to: String(receipt.version), limit: COMMANDS_READ };
  const entries = useRead(useCaller().can("core.audit.read") && get("/audit/commands", { query }));
  // A request that had nothing to change has the version of an earlier change, which is not the user's to undo here.
  const own = entries.data?.items.find((it) => it.main.request_id === receipt.requestId);
  const isOwn = own?.last === receipt.version && isUndoneHere(own.main);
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
        <strong>{message}</strong>{" "}
        {!isWhole && (own ? <Summary command={own} /> : subject && !entries.isLoading && `(${subject})`)}{" "}
        {warnings.join(" ")}
      </p>
      {undo && undoable.isSuccess && <Undo request={undo} about={isOwn ? <Command entry={own.main} /> : message} />}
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
