// The customers of an application. The application adds them itself, so this page only lists them.

import { usePages, useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { few } from "../../changes/summaryWords";
import { Icon } from "../../components/Icon";
import { type Column, PagedTable, Section } from "../../components/layout";
import { objectPage, userName } from "../../components/names";
import { shortDate } from "../../i18n/format";
import { formatNumber, t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { shownName } from "./connection";

type Customer = Schema<"Customer">;
type Details = Schema<"CustomerDetails">;

const NEEDED_FOR_DETAILS = ["core.user.read", "core.group.read", "core.role.read", "core.decision.read"];
const PAGE_ROWS = 50;

export function useHasCustomers(integration: string): boolean {
  const { data } = useRead(get("/customers", { query: { integration, limit: 1 } }));
  return !!data?.items.length;
}

function Managers({ details: { managers, manager_count, managers_complete } }: { details: Details }) {
  const names = few(managers.map(userName), manager_count);
  if (!managers_complete) return manager_count > 0 ? t("At least {what}", { what: names }) : t("Not counted");
  if (manager_count > 0) return names;
  return (
    <span className="state">
      <Icon name="warn" />
      {t("No one")}
    </span>
  );
}

function objectCount({ object_count, objects_complete }: Details): string {
  const count = formatNumber(object_count);
  return objects_complete ? count : t("At least {what}", { what: count });
}

function ownRoles({ roles, role_count }: Details): string {
  const names = roles.map((role) => role.name);
  return role_count > 0 ? few(names, role_count) : t("None");
}

const NAME: Column<Customer> = {
  head: t("Customer"),
  cell: (it) => (
    <>
      <Link to={objectPage(it)}>{it.name}</Link>
      <small className="key">{it.external_id}</small>
    </>
  ),
};

const DETAILS: Column<Customer>[] = [
  { head: t("Members"), cell: ({ details }) => details && formatNumber(details.member_count) },
  { head: t("Objects"), cell: ({ details }) => details && objectCount(details) },
  { head: t("Managed by"), cell: ({ details }) => details && <Managers details={details} /> },
  { head: t("Own roles"), cell: ({ details }) => details && ownRoles(details) },
  { head: t("Added on"), cell: ({ details }) => details && shortDate(details.created_at) },
];

export function Customers({ application: { name } }: { application: Schema<"Integration"> }) {
  const caller = useCaller();
  const hasDetails = NEEDED_FOR_DETAILS.every((key) => caller.can(key));
  const details = hasDetails ? "true" : undefined;
  const query = usePages((cursor) =>
    get("/customers", { query: { integration: name, details, limit: PAGE_ROWS, cursor } }),
  );
  return (
    <Section title={t("Customers")}>
      <p className="intro">
        {t("{name} adds its customers itself. Each customer has a folder that other customers can't see.", {
          name: shownName(name),
        })}
      </p>
      <PagedTable
        label={t("Customers")}
        query={query}
        rowKey={(it) => it.id}
        empty={t("None")}
        columns={hasDetails ? [NAME, ...DETAILS] : [NAME]}
      />
    </Section>
  );
}
