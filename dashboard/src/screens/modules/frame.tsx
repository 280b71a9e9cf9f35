// What all panels have: a heading, an answer that may be missing or old, and rows that may be too many.

import { type ComponentProps, type ReactNode, useState } from "react";
import { useRead } from "../../api/queries";
import type { ApiRequest } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Section, Table } from "../../components/layout";
import { current, Failure, Loaded, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { say } from "./description";

const ROWS_AT_ONCE = 200;

export function Panel({
  panel: { title, about },
  actions,
  children,
}: {
  panel: { title: Schema<"ScreenText">; about?: Schema<"ScreenText"> | null };
  actions?: ReactNode;
  children: ReactNode;
}) {
  return (
    <Section title={say(title)} actions={actions}>
      {about && <p className="small panel-about">{say(about)}</p>}
      {children}
    </Section>
  );
}

/** Reads again and again. The cache forgets a failure at each new attempt, and here it stays until one succeeds. */
export function usePolled(request: ApiRequest | false, every: number | ((answer: unknown) => number)) {
  const { data, error, isFetched, isLoading } = useRead(request, { every });
  const [lastError, setLastError] = useState(error);
  if (error && error !== lastError) setLastError(error);
  const isRepeated = isLoading && isFetched;
  return { data, error: isRepeated ? lastError : error, isLoading: isLoading && !isFetched };
}

interface AnswerProps {
  query: ReturnType<typeof usePolled>;
  children: (answer: unknown) => ReactNode;
}

/** A node can fail while the server responds, so an answer that stays on the screen says that it is old. */
export function Answer({ query, children }: AnswerProps) {
  return (
    <>
      {query.error && current(query) !== undefined && <Note icon="warn">{t("What you see may be out of date.")}</Note>}
      <Loaded query={query}>{children}</Loaded>
    </>
  );
}

export const Unexpected = () => <Failure error={unexpectedAnswer()} />;

export const unexpectedAnswer = () =>
  new Error(t("The module's answer does not fit its screen. The module or its node may need an upgrade."));

type RowsProps = Omit<ComponentProps<typeof Table<unknown>>, "rows"> & { rows: unknown[] | undefined };

export function Rows({ rows, ...table }: RowsProps) {
  const [shown, setShown] = useState(ROWS_AT_ONCE);
  if (!rows) return <Unexpected />;
  const more = (
    <button className="btn" onClick={() => setShown(shown + ROWS_AT_ONCE)}>
      {t("Show more")}
    </button>
  );
  return (
    <div className="rows">
      {rows.length > shown && (
        <Note action={more}>{t("Only the first {shown} of {all} are shown.", { shown, all: rows.length })}</Note>
      )}
      <Table {...table} rows={rows.slice(0, shown)} />
    </div>
  );
}
