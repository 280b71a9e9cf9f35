// Arranges a summary as the rows of the preview: who changes, and below each name what they gain and lose.

import type { Schema, UserRef } from "../api/types";
import type { Line, Summary } from "./summaryWords";

type Approval = Schema<"SummaryApproval">;
type Users = Schema<"CountedUsers">;

/** A line of the summary with its number there, or a right to approve. */
export type Entry = { line: Line; index: number; approval?: never } | { approval: Approval; line?: never };

export interface PreviewRow {
  users: Users;
  /** A group that has all of these users. */
  group?: Line["group"];
  entries: Entry[];
}

/** A table with more lines than this is not made longer only to name each user once. */
const LINES_MAX = 10;

const usersOf = (entry: Entry) => (entry.line ?? entry.approval).users;
export const isLoss = (entry: Entry) => (entry.line ?? entry.approval).change === "lost";
const areAllNamed = ({ named, count }: Users) => named.length === count;

/** Puts each user into one row, together with the users who have the same entries. */
function byUser(entries: Entry[]): PreviewRow[] {
  const positions = new Map<string, { user: UserRef; all: number[] }>();
  for (const [position, entry] of entries.entries()) {
    for (const user of usersOf(entry).named) {
      positions.set(user.id, { user, all: [...(positions.get(user.id)?.all ?? []), position] });
    }
  }
  const rows = new Map<string, PreviewRow>();
  for (const { user, all } of positions.values()) {
    const named = [...(rows.get(all.join())?.users.named ?? []), user];
    const own = entries.filter((_, position) => all.includes(position));
    const group = own.find((entry) => entry.line?.group && usersOf(entry).count === named.length)?.line?.group;
    rows.set(all.join(), { users: { named, count: named.length }, group, entries: own });
  }
  return [...rows.values()];
}

/** Lines share a row if they are known to be about the same users. The server names only the first of many users. */
function bySameUsers(entries: Entry[]): PreviewRow[] {
  const rows = new Map<string, PreviewRow>();
  for (const [position, entry] of entries.entries()) {
    const users = usersOf(entry);
    const group = entry.line?.group;
    const isKnownSet = group && areAllNamed(group.except);
    const ofUnnamed = isKnownSet ? [users.count, group.group.id, group.except.named] : position;
    const key = JSON.stringify(areAllNamed(users) ? users.named.map((user) => user.id).toSorted() : ofUnnamed);
    rows.set(key, { users, group, entries: [...(rows.get(key)?.entries ?? []), entry] });
  }
  return [...rows.values()];
}

/** Returns the rows, those with a loss first. */
export function previewRows({ lines, approvals = [] }: Summary): PreviewRow[] {
  const entries: Entry[] = [
    ...lines.map((line, index) => ({ line, index })),
    ...approvals.map((approval) => ({ approval })),
  ];
  const named = entries.filter((entry) => areAllNamed(usersOf(entry)));
  const eachUserOnce = [...bySameUsers(entries.filter((entry) => !named.includes(entry))), ...byUser(named)];
  const lineCount = eachUserOnce.flatMap((row) => row.entries).length;
  const rows = lineCount <= Math.max(LINES_MAX, entries.length) ? eachUserOnce : bySameUsers(entries);
  const lossesFirst = (a: boolean, b: boolean) => Number(b) - Number(a);
  return rows
    .map((row) => ({ ...row, entries: row.entries.toSorted((a, b) => lossesFirst(isLoss(a), isLoss(b))) }))
    .toSorted((a, b) => lossesFirst(a.entries.some(isLoss), b.entries.some(isLoss)) || b.users.count - a.users.count);
}
