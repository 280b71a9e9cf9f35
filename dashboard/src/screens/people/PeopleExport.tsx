// The list of people or services as a file.

import { get } from "../../api/requests";
import type { User } from "../../api/types";
import { ListExport } from "../../components/ListExport";
import type { FileColumns } from "../../components/reportColumns";
import { t } from "../../i18n/texts";

type Query = NonNullable<NonNullable<Parameters<typeof get<"/users">>[1]>["query"]>;

const COLUMNS: FileColumns<User> = { report: "accounts" };

/** `query` is that of the list on the screen, without its cursor. */
export function PeopleExport({ name, kind, query }: { name: string; kind?: User["kind"]; query: Query }) {
  return (
    <ListExport
      name={name.toLowerCase()}
      question={t("Who is in the list “{name}”?", { name })}
      filter={{ ...query, kind: undefined, sort: undefined, as_of: undefined }}
      request={(page) => get("/users", { query: { ...query, ...page, details: "true" } })}
      // In the past, the server does not filter.
      keep={(user) => !kind || user.kind === kind}
      columns={COLUMNS}
    />
  );
}
