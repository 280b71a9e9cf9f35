// The lines of a comparison of two moments, and their export.

import { read, readDated } from "../../api/client";
import { get, type SummaryPage } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Limits, LineDetails, NAMES_MAX, useMoreLines } from "../../changes/Summary";
import * as words from "../../changes/summaryWords";
import { usePermissions } from "../../components/catalog";
import { ExportButton } from "../../components/ExportButton";
import type { Export } from "../../components/files";
import { useUserName } from "../../components/filters";
import { useNow } from "../../components/hooks";
import { Section, Table } from "../../components/layout";
import { ReportTerms } from "../../components/ReportTerms";
import { t } from "../../i18n/texts";
import { address, Link } from "../../shell/address";
import { usePastObjectName } from "./PastObjectFilter";
import { periodText } from "./span";

export type Comparison = { from: string } & Partial<Record<"to" | "user" | "object" | "permission", string>>;

/** Each page is a comparison on the server, so an export reads only so many. */
const EXPORTED_PAGES_MAX = 100;

export const diffRequest = (comparison: Comparison, page: SummaryPage = {}) =>
  get("/history/diff", { query: { ...comparison, ...page, rows: 0 } });

const ONLY_TWO_MOMENTS = t("Only the two moments are compared. Access that began and ended between them is not shown.");

function useQuestion({ user, object, permission }: Comparison): string {
  const person = useUserName(user) ?? user;
  const scope = usePastObjectName(object);
  const terms = [person, permission, scope].filter(Boolean).join(", ");
  return terms
    ? t("How does access differ between two moments, for {terms}?", { terms })
    : t("How does access differ between two moments?");
}

async function readExport(comparison: Comparison, question: string): Promise<Export> {
  const { from, to, summary } = (await readDated(diffRequest(comparison, { names: NAMES_MAX }))).response;
  const lines = [...summary.lines];
  let next = summary.next;
  for (let pages = 1; typeof next === "number" && pages < EXPORTED_PAGES_MAX; pages++) {
    const page = (await read(diffRequest(comparison, { names: NAMES_MAX, lines_from: next }))).summary;
    lines.push(...page.lines);
    next = page.next;
  }
  const gaps = words.limits(summary);
  if (typeof next === "number") gaps.push(t("The list is longer than this file. Narrow it, or use the command line."));
  const asKey = (key: string) => key;
  return {
    name: "differences",
    question,
    period: periodText(from.at, to.at),
    omissions: [ONLY_TWO_MOMENTS],
    version: to.policy_version,
    time: Date.parse(to.at),
    gaps,
    head: [
      "compared_with",
      "compared_with_version",
      "kind",
      "change",
      "user_count",
      "users",
      "permissions",
      "places",
      "object_ids",
      "exceptions",
      "causes",
    ],
    rows: lines.map((line) => [
      from.at,
      from.policy_version,
      line.kind,
      line.change,
      line.users.count,
      words.few(
        line.users.named.map((user) => user.username ?? user.id),
        line.users.count,
        NAMES_MAX,
      ),
      line.permissions.join(" "),
      words.where(line, NAMES_MAX),
      line.places.flatMap(({ scope }) => (scope.kind === "object" ? scope.object.id : [])).join(" "),
      words.exceptions(line, asKey, NAMES_MAX),
      words.causes(line, asKey, NAMES_MAX),
    ]),
  };
}

export function Differences(props: { diff: Schema<"DiffResponse">; summary: words.Summary; comparison: Comparison }) {
  const { from, to } = props.diff;
  // The present moves on, and all pages have to be of one moment.
  const comparison = { ...props.comparison, to: props.comparison.to ?? to.at };
  const request = (page: SummaryPage) => diffRequest(comparison, page);
  const { summary, button } = useMoreLines(props.summary, request);
  const { describe } = usePermissions();
  const now = useNow();
  const question = useQuestion(comparison);
  const overTime = { ...comparison, from: from.at, to: to.at };
  const numbers = words.numbers(summary);
  const firstChange = String(Math.min(from.policy_version + 1, to.policy_version));
  const actions = (
    <>
      <a className="btn btn--bare" href={`#${address("/history/access", overTime)}`}>
        {t("All access between")}
      </a>
      <Link className="btn btn--bare" to={address("/history", { from: firstChange, to: String(to.policy_version) })}>
        {t("The changes between")}
      </Link>
      <Link className="btn btn--bare" to={address("/objects", { at: String(from.policy_version) })}>
        {t("Open everything as of A")}
      </Link>
      <ExportButton read={() => readExport(comparison, question)} />
    </>
  );
  return (
    <>
      <ReportTerms
        question={question}
        period={periodText(from.at, to.at)}
        omissions={[ONLY_TWO_MOMENTS]}
        stamp={{ version: to.policy_version, time: now }}
      />
      <Limits summary={summary} />
      <Section title={numbers ? t("From A to B: {numbers}", { numbers }) : t("From A to B")} actions={actions}>
        <Table
          label={t("Differences")}
          rows={summary.lines.map((line, index) => ({ line, index }))}
          rowKey={({ index }) => index}
          empty={summary.exact && !numbers ? t("Access is the same at A and at B.") : t("Not known")}
          columns={[
            { head: t("Who"), cell: ({ line }) => words.who(line) },
            { head: t("Difference"), cell: ({ line }) => words.changeName(line) },
            { head: t("What"), cell: ({ line }) => words.what(line, describe) },
            {
              head: t("On"),
              cell: ({ line }) => (
                <>
                  {words.where(line)} <small>{words.exceptions(line, describe)}</small>
                </>
              ),
            },
            {
              head: t("What changed it"),
              cell: ({ line, index }) => (
                <>
                  {words.causes(line, describe)}
                  <LineDetails line={line} index={index} request={request} describe={describe} />
                </>
              ),
            },
          ]}
        />
        {button}
      </Section>
    </>
  );
}
