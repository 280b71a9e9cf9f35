// How the cells of a map are drawn and named. What they say is the server's.

import { scopeReference } from "../../api/references";
import type { Grant, Schema } from "../../api/types";
import { grantContent, scopeName } from "../../components/names";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";

export type AccessMap = Schema<"AccessMap">;
export type MapCell = Schema<"MapCell">;
export type MapRow = Schema<"MapRow">;
export type Describe = (key: string) => string;

export interface DrawnCell {
  classes: string[];
  mark?: { classes: string[]; text: string };
  inside?: { count: number; hasDeny: boolean };
  label: string;
}

/** Up to this many permissions, a line is thin. */
const FEW_PERMISSIONS = 3;

export const grantsOf = (map: AccessMap, { access }: MapCell): Grant[] =>
  access.grants.flatMap((index) => map.grants[index] ?? []);

/**
 * Gives each role the initials of its first and last word, so that it has the same letters on every screen. Only a role
 * whose initials another role of the same picture has gets other letters.
 */
export function lettersOf(map: { grants: Pick<Grant, "role">[] }): Map<string, { letters: string; name: string }> {
  const roles = new Map(map.grants.flatMap(({ role }) => (role ? [[role.id, role.name] as const] : [])));
  const initials = (name: string) =>
    name
      .split(/[\s_.-]+/)
      .filter(Boolean)
      .map((word) => Array.from(word));
  const initial = (name: string) => (initials(name).at(-1)?.[0] ?? "").toUpperCase();
  const taken = new Set<string>();
  const entries = [...roles].toSorted((a, b) => a[1].length - b[1].length || a[1].localeCompare(b[1]));
  return new Map(
    entries.map(([id, name]) => {
      const words = initials(name);
      const pairs = (words.at(-1) ?? []).slice(1).map((letter) => initial(name) + letter.toLowerCase());
      const ofWords = words.length > 1 ? [(words[0]?.[0] ?? "").toUpperCase() + initial(name)] : [];
      const letters =
        [...(ofWords.length > 0 ? ofWords : [initial(name)]), ...pairs].find((it) => !taken.has(it)) ?? initial(name);
      taken.add(letters);
      return [id, { letters, name }];
    }),
  );
}

export function insideText({ allows_inside, denies_inside }: MapCell): string | false {
  const count = allows_inside + denies_inside;
  if (count === 0) return false;
  return denies_inside > 0
    ? t("{count} grant further in, a deny|{count} grants further in, with denies", { count })
    : t("{count} grant further in|{count} grants further in", { count });
}

/** Says in words what a cell shows, such as "Game operator, from Europe, until 11 Oct, 18:00". */
export function labelOf(map: AccessMap, row: MapRow, cell: MapCell, describe: Describe): string {
  const { access } = cell;
  const named = grantsOf(map, cell).map((grant) => {
    const content = grantContent(grant, describe);
    const isHere = scopeReference(grant.scope) === scopeReference(row.scope);
    const origin = isHere ? t("set here") : t("from {scope}", { scope: scopeName(grant.scope) });
    return `${grant.effect === "deny" ? t("denied: {content}", { content }) : content}, ${origin}`;
  });
  const parts = [
    ...new Set(named),
    access.capped && t("{count} capped by a ceiling", { count: access.capped }),
    access.hidden_grants && t("allowed by a grant that you may not see"),
    access.until && t("until {time}", { time: shortTime(access.until) }),
    cell.can_ask && t("can ask for more"),
    insideText(cell),
  ];
  return parts.filter(Boolean).join("; ") || t("Not set");
}

/** Draws the cells of one column, which `cellOf` finds in each row. */
export function drawColumn(
  map: AccessMap,
  cellOf: (row: MapRow) => MapCell | undefined,
  describe: Describe,
): (DrawnCell | undefined)[] {
  const letters = lettersOf(map);
  const most = mostOfGroups(map);
  const cells = map.rows.map(cellOf);
  const above: (MapCell | undefined)[] = [];
  const parents = map.rows.map((row, index) => {
    above[row.level] = cells[index];
    return row.inherits ? above[row.level - 1] : undefined;
  });
  return map.rows.map((row, index) => {
    const cell = cells[index];
    if (!cell) return undefined;
    const { allowed, denied, allowed_here, denied_here, until } = cell.access;
    const parent = parents[index];
    const next = cells[index + 1];
    const nextInherits = !next?.access.allowed_here || !!parents[index + 1]?.access.allowed;
    const continues = allowed > 0 ? !!next?.access.allowed && nextInherits : next?.can_ask === "inherited";
    const startsHere = allowed > 0 ? allowed_here && !parent?.access.allowed : cell.can_ask === "here";
    const hasLine = allowed > 0 || (!!cell.can_ask && denied === 0);
    const weight = allowed <= FEW_PERMISSIONS && allowed < most ? "w1" : allowed * 3 >= most * 2 ? "w3" : "w2";
    const classes = [
      hasLine && (allowed > 0 ? (most > 1 ? weight : "w2") : "ak"),
      allowed > 0 && until && "tm",
      hasLine && startsHere && "l0",
      hasLine && !continues && "l1",
      denied > 0 && "dn",
      denied_here && !parent?.access.denied && "d0",
    ];
    const count = cell.allows_inside + cell.denies_inside;
    return {
      classes: classes.filter((it) => typeof it === "string"),
      mark: markOf(cell, lettersIn(map, row, cell, letters)),
      inside: count > 0 ? { count, hasDeny: cell.denies_inside > 0 } : undefined,
      label: labelOf(map, row, cell, describe),
    };
  });
}

/** Owners and administrators have far more than any group, and would make all other lines thin. */
function mostOfGroups({ rows, columns }: AccessMap): number {
  const ofGroups = rows.flatMap((row) => row.cells).filter((cell) => columns[cell.column]?.subject.group);
  return ofGroups.reduce((most, cell) => Math.max(most, cell.access.allowed), 1);
}

/** Returns the letters of the nearest role. `+` stands for single permissions. */
function lettersIn(map: AccessMap, row: MapRow, cell: MapCell, letters: ReturnType<typeof lettersOf>): string {
  const allows = grantsOf(map, cell).filter((grant) => grant.effect === "allow");
  const here = allows.filter((grant) => scopeReference(grant.scope) === scopeReference(row.scope));
  const depth = ({ scope }: Grant) => (scope.kind === "object" ? 1 + (scope.object.path?.length ?? 0) : 0);
  const shown = (here.length > 0 ? here : allows).toSorted((a, b) => depth(b) - depth(a));
  const role = shown.find((grant) => grant.role)?.role;
  if (!role) return shown.length > 0 ? "+" : "•";
  return letters.get(role.id)?.letters ?? "•";
}

function markOf({ access, can_ask }: MapCell, letters: string): DrawnCell["mark"] {
  const time = access.until ? ["mk--time"] : [];
  if (access.denied_here)
    return { classes: access.allowed > 0 ? ["mk--deny", "mk--some"] : ["mk--deny", ...time], text: "" };
  if (access.capped)
    return { classes: access.allowed > 0 ? ["mk--capped"] : ["mk--capped", "mk--useless"], text: letters };
  if (access.allowed_here) return { classes: time, text: letters };
  if (can_ask === "here") return { classes: ["mk--ask"], text: "?" };
  return access.allowed > 0 ? { classes: ["mk--from"], text: letters } : undefined;
}
