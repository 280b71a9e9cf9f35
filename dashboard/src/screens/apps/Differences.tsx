// What differs between two versions of an app. Changes that reopen access are marked.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { Heading, Table } from "../../components/layout";
import { Loaded } from "../../components/states";
import { rich, t, type Text } from "../../i18n/texts";
import { Link, useSegments } from "../../shell/address";
import { appPage, appPath, differencesPage, useAppName } from "./app";

type Difference = Schema<"AppDifference">;

const KINDS: Record<Schema<"AppDifferenceKind">, Text> = {
  class_added: "The class is added",
  class_removed: "The class is removed",
  code_changed: "The code changes",
  access_changed: "The access rule changes",
  value_added: "The value {name} is added",
  value_changed: "The value {name} changes",
  value_removed: "The value {name} is removed",
};

export const shortDigest = (digest: string) => digest.slice(0, 12);

function Description({ of: { kind, name, before, after, reopens } }: { of: Difference }) {
  const shown = (text: string) => (kind === "code_changed" ? shortDigest(text) : text);
  return (
    <>
      {reopens ? <strong className="marked">{t("Access becomes more open")}</strong> : rich(KINDS[kind], { name })}
      <small className="value">
        {before && <del>{shown(before)}</del>}
        {before && after && " → "}
        {after && <ins>{shown(after)}</ins>}
      </small>
    </>
  );
}

export function DifferenceTable({ differences }: { differences: Difference[] }) {
  return (
    <Table
      label={t("Differences")}
      // What reopens must not be lost at the end of a long list.
      rows={differences.toSorted((a, b) => Number(b.reopens) - Number(a.reopens))}
      rowKey={(it) => [it.class, it.kind, it.name].join()}
      isMarked={(it) => it.reopens}
      empty={t("Both versions have the same code, access rules and values.")}
      columns={[
        { head: t("Class"), cell: (it) => it.class },
        { head: t("What"), cell: (it) => <Description of={it} /> },
      ]}
    />
  );
}

export function Differences() {
  const name = useAppName();
  const { from = "", to = "" } = useSegments();
  const query = useRead(get("/apps/{tenant}/{app}/diff/{from}/{to}", { path: { ...appPath(name), from, to } }));
  const values = { app: <Link to={appPage(name)}>{name}</Link>, to: <code>{to}</code> };
  return (
    <>
      <Heading title={t("Differences")}>
        {from !== "none" && (
          <Link className="btn" to={differencesPage(name, to, from)}>
            {t("Swap the versions")}
          </Link>
        )}
      </Heading>
      <p className="intro">
        {from === "none"
          ? rich("Everything in version {to} of {app}.", values)
          : rich("What changes in {app} when version {to} replaces {from}.", { ...values, from: <code>{from}</code> })}
      </p>
      <Loaded query={query}>{({ items }) => <DifferenceTable differences={items} />}</Loaded>
    </>
  );
}
