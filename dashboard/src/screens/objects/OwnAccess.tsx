// What callers may and may not do on an object. It is for those who may not check others.

import { useRead } from "../../api/queries";
import { objectReference } from "../../api/references";
import { post } from "../../api/requests";
import type { CharterObject, Schema } from "../../api/types";
import { isCore } from "../../components/catalog";
import { State } from "../../components/decisions";
import { HowToGet } from "../../components/HowToGet";
import { type Column, Section, Table } from "../../components/layout";
import { PermissionKey } from "../../components/names";
import { Loaded } from "../../components/states";
import { t } from "../../i18n/texts";
import { address, Link } from "../../shell/address";

type Entry = Schema<"EffectivePermission">;

const nameOf = (entry: Entry) => entry.description ?? entry.permission;

export function OwnAccess({ object }: { object: CharterObject }) {
  const reference = objectReference(object);
  const query = useRead(post("/effective", { body: { object: reference }, query: { details: "true" } }));
  const columns: Column<Entry>[] = [
    {
      head: t("Permission"),
      cell: (it) => (
        <>
          <Link to={address("/why", { permission: it.permission, object: reference })}>{nameOf(it)}</Link>
          <small className="key">
            <PermissionKey value={it.permission} />
          </small>
        </>
      ),
    },
    { head: t("Result"), cell: (it) => <State state={it.state} /> },
  ];
  const remedy: Column<Entry> = {
    head: t("How to get it"),
    cell: (it) =>
      it.reason_code === "ceiling" ? (
        t("A ceiling forbids it.")
      ) : (
        <HowToGet permission={nameOf(it)} permissionKey={it.permission} eligibility={it.eligibility} object={object} />
      ),
  };
  return (
    <Loaded query={query}>
      {({ permissions }) => {
        const entries = permissions
          .filter((it) => !it.does_not_apply)
          .toSorted((a, b) => Number(isCore(a.permission)) - Number(isCore(b.permission)));
        return (
          <>
            <Section title={t("What you may do on {object}", { object: object.name })}>
              <Table
                label={t("Allowed")}
                rows={entries.filter((it) => it.state === "allowed")}
                rowKey={(it) => it.permission}
                empty={t("You have no permission here.")}
                columns={columns}
              />
            </Section>
            <Section title={t("What you may not do")}>
              <Table
                label={t("What you may not do")}
                rows={entries.filter((it) => it.state !== "allowed" && !isCore(it.permission))}
                rowKey={(it) => it.permission}
                empty={t("None")}
                columns={[...columns, remedy]}
              />
              <details className="sec">
                <summary>{t("Sharing, moving and other permissions of Charter itself")}</summary>
                <Table
                  label={t("Sharing, moving and other permissions of Charter itself")}
                  rows={entries.filter((it) => it.state !== "allowed" && isCore(it.permission))}
                  rowKey={(it) => it.permission}
                  empty={t("None")}
                  columns={[...columns, remedy]}
                />
              </details>
            </Section>
          </>
        );
      }}
    </Loaded>
  );
}
