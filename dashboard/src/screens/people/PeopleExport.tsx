// The list of people or services as a file.

import { get } from "../../api/requests";
import type { User } from "../../api/types";
import { ExportButton } from "../../components/ExportButton";
import { type Cell, readPages } from "../../components/files";

type Query = NonNullable<NonNullable<Parameters<typeof get<"/users">>[1]>["query"]>;

const COLUMNS: Record<string, (user: User) => Cell> = {
  username: (user) => user.username,
  name: (user) => user.display_name,
  email: (user) => user.email,
  status: (user) => user.status,
  administrator: (user) => user.administrator?.toString(),
  created: (user) => user.created_at,
  id: (user) => user.id,
};

/** `query` is that of the list on the screen, without its cursor. */
export function PeopleExport({ name, kind, query }: { name: string; kind?: User["kind"]; query: Query }) {
  const read = async () => {
    const { pages, ...stamp } = await readPages((cursor) => get("/users", { query: { ...query, cursor, limit: 500 } }));
    // In the past, the server does not filter.
    const users = pages.flatMap((page) => page.items).filter((user) => !kind || user.kind === kind);
    return {
      ...stamp,
      name: name.toLowerCase(),
      filter: { ...query, kind: undefined, sort: undefined, as_of: undefined },
      head: Object.keys(COLUMNS),
      rows: users.map((user) => Object.values(COLUMNS).map((cell) => cell(user))),
    };
  };
  return <ExportButton read={read} />;
}
