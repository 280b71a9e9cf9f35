// The one preview of every change: a row for each person, with what they lose and gain, and where.

import { type ReactNode, useState } from "react";
import { useRead } from "../api/queries";
import type { Schema } from "../api/types";
import { Icon } from "../components/Icon";
import { subjectName, userName } from "../components/names";
import { ErrorText } from "../components/states";
import { rich, t } from "../i18n/texts";
import { scopeOf } from "../screens/requests/words";
import { type Entry, isLoss, type PreviewRow, previewRows } from "./previewRows";
import * as said from "./previewWords";
import { Limits, NAMES_MAX, type PageRequest, useMoreLines } from "./Summary";
import * as words from "./summaryWords";

interface Shared {
  request?: PageRequest;
  describe: (key: string) => string;
  /** The eligibilities that the change is about, for their rules. */
  eligibilities?: Schema<"Eligibility">[];
}

const PLACES_SHOWN = 4;

export function Fold(props: { isOpen: boolean; onChange: (isOpen: boolean) => void; children: ReactNode }) {
  return (
    <button type="button" className="fold" aria-expanded={props.isOpen} onClick={() => props.onChange(!props.isOpen)}>
      {props.children}
      <Icon name="down" />
    </button>
  );
}

export function Sign({ isLoss }: { isLoss: boolean }) {
  return (
    <span className="preview-sign" role="img" aria-label={isLoss ? t("Loses") : t("Gains")}>
      {isLoss ? "−" : "+"}
    </span>
  );
}

/** The frame of the table. Each row is one `tbody`. */
export function PreviewFrame({ first, children }: { first: string; children: ReactNode }) {
  return (
    <table className="preview" aria-label={t("Preview")}>
      <colgroup>
        <col className="preview-who" />
        <col className="preview-what" />
        <col />
        <col className="preview-fold" />
      </colgroup>
      <thead>
        <tr>
          {[first, t("What"), t("Where"), t("Permissions")].map((head) => (
            <th key={head} scope="col">
              {head}
            </th>
          ))}
        </tr>
      </thead>
      {children}
    </table>
  );
}

/** Reads all names of a line once they are wanted, because a summary has only the first names. */
function useWholeLine(entry: Entry | undefined, isWanted: boolean, request: PageRequest | undefined) {
  const read = useRead(isWanted && entry?.line && request?.({ lines_from: entry.index, lines: 1, names: NAMES_MAX }));
  const failure = read.error && (
    <p role="alert">
      <ErrorText error={read.error} />
    </p>
  );
  return { whole: read.data?.summary?.lines[0] ?? entry?.line, failure };
}

function Places({ line, describe, max }: { line: words.Line; describe: Shared["describe"]; max: number }) {
  const shown = line.places.slice(0, max);
  const more = line.place_count - shown.length;
  return (
    <>
      {shown.map((place, index) => (
        <span key={index}>{words.shortPlace(place, line.extent)}</span>
      ))}
      {more > 0 && <small>{t("and {count} more place|and {count} more places", { count: more })}</small>}
      {words.hasExceptions(line) && <small className="preview-but">{words.exceptions(line, describe, max)}</small>}
    </>
  );
}

function LineRows({ entry, head, ...shared }: Shared & { entry: Entry & { line: words.Line }; head: ReactNode }) {
  const { line } = entry;
  const { describe, request, eligibilities } = shared;
  const [isOpen, setIsOpen] = useState(false);
  const { whole = line, failure } = useWholeLine(entry, isOpen, request);
  const rules = eligibilities?.find((it) => it.id === line.eligibility)?.rules;
  const content = said.contentOf(line, describe, rules);
  const names = said.permissionNames(line, describe);
  const isNewBreakGlass = !!rules?.break_glass && !isLoss(entry);
  const terms = rules && !isLoss(entry) && said.askingTerms(rules);
  return (
    <>
      <tr data-change={line.change}>
        {head}
        <td className="preview-content">
          <Sign isLoss={isLoss(entry)} />
          <span>{content.text}</span>
        </td>
        <td className="preview-where">
          <Places line={isOpen ? whole : line} describe={describe} max={isOpen ? NAMES_MAX : PLACES_SHOWN} />
          {terms && <small>{isNewBreakGlass ? <span className="marked">{terms}</span> : terms}</small>}
          <small>{words.times(line)}</small>
        </td>
        <td className="preview-more">
          <Fold isOpen={isOpen} onChange={setIsOpen}>
            {content.namesPermissions
              ? t("Details")
              : t("{count} permission|{count} permissions", { count: names.length })}
          </Fold>
        </td>
      </tr>
      <tr className="preview-keys" data-change={line.change} hidden={!isOpen}>
        <td />
        <td colSpan={3}>
          <ul>
            {names.map((name, index) => (
              <li key={index}>{name}</li>
            ))}
          </ul>
          {failure}
          {isOpen && <p className="small">{words.causes(whole, describe, NAMES_MAX)}</p>}
        </td>
      </tr>
    </>
  );
}

function ApprovalRows({ approval, head }: { approval: Schema<"SummaryApproval">; head: ReactNode }) {
  const hidden = approval.eligibility_count - approval.eligibilities.length;
  const lines = approval.eligibilities.map((it) => {
    const role = <b>{said.roleOf(it)}</b>;
    const who = subjectName(it.subject);
    return {
      what: rich(said.needsApproval(it.rules) ? "May approve {role}" : "May review {role}", { role }),
      where: it.scope === "global" ? t("Platform") : scopeOf(it),
      when: said.needsApproval(it.rules) ? t("When {who} ask", { who }) : t("When {who} take it", { who }),
    };
  });
  if (hidden > 0)
    lines.push({ what: t("May approve"), where: t("{count} more are not listed.", { count: hidden }), when: "" });
  return lines.map(({ what, where, when }, index) => (
    <tr key={index} data-change={approval.change}>
      {index === 0 ? head : <td />}
      <td className="preview-content">
        <Sign isLoss={approval.change === "lost"} />
        <span>{what}</span>
      </td>
      <td className="preview-where">
        <span>{where}</span>
        <small>{when}</small>
      </td>
      <td />
    </tr>
  ));
}

function Row({ row, ...shared }: Shared & { row: PreviewRow }) {
  const [isOpen, setIsOpen] = useState(false);
  const isCut = row.users.named.length < row.users.count;
  const { whole, failure } = useWholeLine(row.entries[0], isOpen && isCut, shared.request);
  const users = isCut && whole ? whole.users : row.users;
  const name = <b>{said.rowName(row)}</b>;
  const unfolds = row.users.count > said.ROW_NAMES_MAX && row.users.named.length > 0;
  const head = (
    <th scope="rowgroup">
      {unfolds ? (
        <Fold isOpen={isOpen} onChange={setIsOpen}>
          {name}
        </Fold>
      ) : (
        name
      )}
      <small>{said.rowRemark(row)}</small>
    </th>
  );
  return (
    <tbody>
      {row.entries.map((entry, index) => {
        const first = index === 0 ? head : <td />;
        return entry.line ? (
          <LineRows key={index} entry={entry} head={first} {...shared} />
        ) : (
          <ApprovalRows key={index} approval={entry.approval} head={first} />
        );
      })}
      {unfolds && (
        <tr className="preview-keys preview-names" hidden={!isOpen}>
          <td colSpan={4}>
            <p>{words.few(users.named.map(userName), users.count, NAMES_MAX)}</p>
            {failure}
          </td>
        </tr>
      )}
    </tbody>
  );
}

export function PreviewTable({ summary: first, ...shared }: Shared & { summary: words.Summary }) {
  const { summary, button } = useMoreLines(first, shared.request);
  const rows = previewRows(summary);
  const heading = said.previewHeading(summary, rows);
  const moreApprovals = summary.more_approvals ?? 0;
  return (
    <>
      <Limits summary={summary} />
      {words.isEmpty(summary) && <h3>{t("No one gains or loses access.")}</h3>}
      {heading && (
        <h3>
          {heading} {summary.caller_loses && <span className="marked">{t("You lose access yourself.")}</span>}
        </h3>
      )}
      {rows.length > 0 && (
        <PreviewFrame first={t("Who")}>
          {rows.map((row, index) => (
            <Row key={index} row={row} {...shared} />
          ))}
        </PreviewFrame>
      )}
      {button}
      {moreApprovals > 0 && (
        <p>{t("{count} more line is not shown.|{count} more lines are not shown.", { count: moreApprovals })}</p>
      )}
    </>
  );
}
