// The parts that pages are made of: heading, tabs, sections, tables and lists of facts.

import type { InfiniteData, UseInfiniteQueryResult } from "@tanstack/react-query";
import { type ReactNode, useEffect, useId } from "react";
import { Link, useAddress, usePath } from "../shell/address";
import { split } from "../shell/history";
import { hiddenRows } from "./hiddenRows";
import { current, Loaded, More, Note } from "./states";

export function useTitle(title: string) {
  useEffect(() => {
    document.title = `${title} · Charter`;
  }, [title]);
}

export function Heading({ title, beside, children }: { title: string; beside?: ReactNode; children?: ReactNode }) {
  useTitle(title);
  return (
    <div className="ohead">
      <h1>{title}</h1>
      {beside}
      <div className="ohead-act actions">{children}</div>
    </div>
  );
}

/** Links to the parts of a page. A part that the caller may not open is `false`. */
export function Tabs({ label, tabs }: { label: string; tabs: ([to: string, name: string] | false)[] }) {
  const path = usePath();
  const [parameters] = useAddress();
  const isShown = (tab: ReturnType<typeof split>) =>
    tab.path === path && Object.entries(tab.parameters).every(([name, value]) => parameters[name] === value);
  // A tab with a query follows the tab that has the same path without a query.
  const shown = tabs.findLast((tab) => tab && isShown(split(tab[0])));
  return (
    <nav className="tabs" aria-label={label}>
      {tabs.map(
        (tab) =>
          tab && (
            <Link key={tab[0]} to={tab[0]} aria-current={tab === shown ? "page" : undefined}>
              {tab[1]}
            </Link>
          ),
      )}
    </nav>
  );
}

export function Section({ title, actions, children }: { title: string; actions?: ReactNode; children: ReactNode }) {
  const id = useId();
  return (
    <section className="sec" aria-labelledby={id}>
      <div className="sechead">
        <h2 id={id}>{title}</h2>
        <div className="actions">{actions}</div>
      </div>
      {children}
    </section>
  );
}

export interface Column<Row> {
  head: string;
  cell: (row: Row) => ReactNode;
  /** A column of buttons, whose heading only screen readers get. */
  actions?: boolean;
}

interface TableProps<Row> {
  label: string;
  /** The first column names the row. */
  columns: (Column<Row> | false)[];
  rowKey: (row: Row) => string | number;
  /** What it means that there are no rows. */
  empty: ReactNode;
  isMarked?: (row: Row) => boolean;
}

export function Table<Row>({ label, columns, rows, rowKey, empty, isMarked }: TableProps<Row> & { rows: Row[] }) {
  if (rows.length === 0) return <Note>{empty}</Note>;
  const shown = columns.filter((column) => column !== false);
  return (
    <table className="list" aria-label={label}>
      <thead>
        <tr>
          {shown.map(({ head, actions }) => (
            <th key={head} scope="col">
              <span className={actions ? "vh" : undefined}>{head}</span>
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={rowKey(row)} className={isMarked?.(row) ? "changed" : undefined}>
            {shown.map(({ head, cell, actions }, index) => {
              if (index === 0)
                return (
                  <th key={head} scope="row">
                    {cell(row)}
                  </th>
                );
              return actions ? (
                <td key={head}>
                  <div className="actions">{cell(row)}</div>
                </td>
              ) : (
                <td key={head} data-of={head}>
                  {cell(row)}
                </td>
              );
            })}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** A table of a list that comes in pages. A page can be empty although more follow. */
export function PagedTable<Row>({
  query,
  keep = () => true,
  ...table
}: TableProps<Row> & {
  keep?: (row: Row) => boolean;
  query: UseInfiniteQueryResult<InfiniteData<{ items: Row[]; complete?: boolean }>>;
}) {
  return (
    <Loaded query={query}>
      {({ pages }) => {
        const rows = pages.flatMap((page) => page.items).filter(keep);
        return (
          <>
            {hiddenRows(pages).map((text) => (
              <p key={text} className="small">
                {text}
              </p>
            ))}
            {(rows.length > 0 || !query.hasNextPage) && <Table {...table} rows={rows} />}
            <More query={query} />
          </>
        );
      }}
    </Loaded>
  );
}

/** Terms with their values. One without a value is left out. */
export function Facts({ facts }: { facts: [term: string, value: ReactNode][] }) {
  return (
    <dl className="facts">
      {facts.map(
        ([term, value]) =>
          !!value && (
            <div key={term}>
              <dt>{term}</dt>
              <dd>{value}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

/** Something that can be done, with what it means and its button. */
export function Option({ title, about, children }: { title: string; about: ReactNode; children?: ReactNode }) {
  return (
    <li>
      <div>
        <strong>{title}</strong>
        <p className="small">{about}</p>
      </div>
      <div className="actions">{children}</div>
    </li>
  );
}

/** The page of one resource. If that can't be read, `title` heads the reason. */
export function Resource<Data>({ title, query, children }: { title: string } & Parameters<typeof Loaded<Data>>[0]) {
  return (
    <>
      {query.error && current(query) === undefined && <Heading title={title} />}
      <Loaded query={query}>{children}</Loaded>
    </>
  );
}
