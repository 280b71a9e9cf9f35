// The second step of a new application: what each of its three roles may do.

import { useState } from "react";
import type { Schema } from "../../api/types";
import { capitalized, covers, usePermissions } from "../../components/catalog";
import { type Column, Heading, Table } from "../../components/layout";
import { t } from "../../i18n/texts";
import { shownName } from "./connection";

type Draft = Schema<"ApplicationDraft">;
type Role = Draft["roles"][number];

interface Props {
  draft: Draft;
  onChange: (draft: Draft) => void;
  onNext: () => void;
  onBack: () => void;
}

export function ChooseRoles({ draft, onChange, onNext, onBack }: Props) {
  const known = usePermissions();
  // A row stays when its last tick is taken away.
  const [keys] = useState(() => [...new Set(draft.roles.toReversed().flatMap((role) => role.permissions ?? []))]);
  const describe = (key: string) =>
    draft.catalog.permissions?.find((it) => it.key === key)?.description ?? known.describe(key);
  // Each role includes the roles before it.
  const set = (chosen: Role, key: string, isGiven: boolean) => {
    const rank = draft.roles.indexOf(chosen);
    // Taking a permission away also takes the wildcard that includes it.
    const isAffected = (it: string) => (isGiven ? it === key : covers(it, key));
    const changed = (role: Role) => ({
      ...role,
      permissions: keys.filter((it) => (isAffected(it) ? isGiven : role.permissions?.includes(it))),
    });
    const follows = (index: number) => (isGiven ? index >= rank : index <= rank);
    onChange({ ...draft, roles: draft.roles.map((role, index) => (follows(index) ? changed(role) : role)) });
  };
  const column = (role: Role): Column<string> => ({
    head: capitalized(role.slug),
    cell: (key) => (
      <label className="tick">
        <input
          type="checkbox"
          aria-label={`${capitalized(role.slug)}: ${describe(key)}`}
          checked={role.permissions?.includes(key)}
          onChange={(event) => set(role, key, event.target.checked)}
        />
      </label>
    ),
  });
  return (
    <>
      <Heading title={t("{name} gets three roles", { name: shownName(draft.name) })} />
      <p className="intro">
        {t("You share a folder or a single thing by giving someone one of these roles. Change them now, or later.")}
      </p>
      <div className="role-grid">
        <Table
          label={t("Roles")}
          rows={keys}
          rowKey={(key) => key}
          empty=""
          columns={[{ head: t("Permission"), cell: describe }, ...draft.roles.map(column)]}
        />
      </div>
      <p className="hint">{t("Only Admin gets an action that you added, until you tick it for the other roles.")}</p>
      <p className="actions">
        <button className="btn btn--main" onClick={onNext}>
          {t("Next: users")}
        </button>
        <button className="btn" onClick={onBack}>
          {t("Back")}
        </button>
      </p>
    </>
  );
}
