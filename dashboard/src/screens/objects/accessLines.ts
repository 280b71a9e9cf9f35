// The answer to "who can", read whole and put into lines: one for a user, or for the members of a group.

import { read } from "../../api/client";
import { scopeReference } from "../../api/references";
import { post } from "../../api/requests";
import type { Schema, UserRef } from "../../api/types";
import { groupName, onScope, userName } from "../../components/names";
import { list } from "../../i18n/format";
import { t } from "../../i18n/texts";

export type UserAccess = Schema<"UserAccess">;

export interface Question {
  permission: string;
  object: string;
  as_of?: string;
}

export interface Answer extends Schema<"WhoCanDetails"> {
  /** Fewer than `total` if the limit was reached. */
  users: UserAccess[];
  eligibilities?: Schema<"EligibleAccess">;
}

/** Reads pages until the answer is whole, or has `usersMax` users. */
export async function readAnswer(
  { as_of, ...body }: Question,
  usersMax: number,
  signal?: AbortSignal,
): Promise<Answer> {
  const page = (cursor?: string) =>
    read(post("/who-can", { body: { ...body, cursor, limit: 500 }, query: { details: "true", as_of } }), signal);
  const first = await page();
  const details = first.details ?? { total: 0, denied: [], denied_hidden: 0, inside: [], incomplete: true };
  const users = [...first.users];
  let cursor = first.next;
  while (cursor && users.length < usersMax) {
    const more = await page(cursor);
    users.push(...more.users);
    cursor = more.next;
  }
  // Access may have changed since the first page.
  const total = cursor ? details.total : users.length;
  return { ...details, total, users, eligibilities: first.eligibilities };
}

const groupsOf = ({ through = [] }: UserAccess) => list(through.map(groupName));

/** Says by what a user is allowed or denied, without the scope. */
export function source(access: UserAccess): string {
  if (access.reason_code === "administrator")
    return access.by_wildcard ? t("A platform-wide wildcard") : t("Administrator");
  if (access.by_escalation) return t("from a request");
  return access.through?.length ? t("through {group}", { group: groupsOf(access) }) : t("own grant");
}

export const how = (access: UserAccess) =>
  access.scope ? `${source(access)}, ${onScope(access.scope)}` : source(access);

export interface Line {
  key: string;
  name: string;
  /** It stands for all users of the line. */
  access: UserAccess;
  users: UserRef[];
}

const byName = (a: UserRef, b: UserRef) => userName(a).localeCompare(userName(b));

/** Groups come first. With `search`, each user who matches, by name or by group, has a line of their own. */
export function toLines(rows: UserAccess[], search: string): Line[] {
  const words = plain(search).split(/\s+/);
  const lines = new Map<string, Line>();
  for (const access of rows) {
    const { user, through = [], scope, until } = access;
    const text = search && plain(`${userName(user)} ${user.username ?? ""} ${groupsOf(access)}`);
    if (!words.every((word) => text.includes(word))) continue;
    const subject = through.length > 0 && !search ? through.map((group) => group.id) : user.id;
    const key = JSON.stringify([subject, how(access), scope && scopeReference(scope), until]);
    const line = lines.get(key) ?? { key, name: userName(user), access, users: [] };
    if (line.users.at(-1)?.id !== user.id) line.users.push(user);
    if (line.users.length > 1) line.name = groupsOf(access);
    lines.set(key, line);
  }
  const isSingle = (line: Line) => Number(line.users.length === 1);
  return [...lines.values()]
    .map((line) => ({ ...line, users: line.users.toSorted(byName) }))
    .toSorted((a, b) => isSingle(a) - isSingle(b) || a.name.localeCompare(b.name));
}

const plain = (text: string) => text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();

export const needsNoApproval = ({ rules }: Schema<"Eligibility">) => !rules.approvals;
