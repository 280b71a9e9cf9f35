// A ceiling as a sentence.

import type { Schema } from "../../api/types";
import { scopeName } from "../../components/names";
import { list } from "../../i18n/format";
import { t } from "../../i18n/texts";

export type Ceiling = Schema<"Ceiling">;

export const CEILINGS_PAGE = "/map/ceilings";

export function sentenceOf({ scope, permissions, binds, excepts }: Ceiling, describe: (key: string) => string): string {
  const names = (groups: Ceiling["excepts"]) => list(groups.map((group) => group.name));
  const values = {
    what: permissions ? list(permissions.map((key) => t("“{name}”", { name: describe(key) }))) : t("access"),
    where: scope.kind === "global" ? t("anywhere") : t("in {folder}", { folder: scopeName(scope) }),
    excepted: excepts.length > 0 ? names(excepts) : t("administrators"),
  };
  if (!binds) return t("Only {excepted} may have {what} {where}", values);
  return excepts.length > 0
    ? t("{bound} may never have {what} {where}, except {excepted}", { ...values, bound: names(binds) })
    : t("{bound} may never have {what} {where}", { ...values, bound: names(binds) });
}
