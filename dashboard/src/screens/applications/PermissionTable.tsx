// The permissions of an application by type, with a tick for each role that has them.

import type { ReactNode } from "react";
import { DialogButton } from "../../changes/Change";
import { dialog } from "../../changes/feedback";
import { capitalized, usePermissions } from "../../components/catalog";
import { PermissionKey } from "../../components/names";
import { t } from "../../i18n/texts";
import { ChangePermission, type EditorProps, NewPermission } from "./catalogDialogs";
import {
  type CatalogFile,
  type CatalogPermission,
  hasPermission,
  rolesInOrder,
  setTick,
  typeOf,
  wildcardFor,
} from "./catalogEdits";

/** The permissions of Charter itself that the guided start gives to roles. Others are listed if a role has them. */
const USUAL_CORE_KEYS = [
  "core.folder.read",
  "core.folder.create",
  "core.folder.manage",
  "core.object.move",
  "core.grant.read",
  "core.grant.manage",
];

interface Props extends EditorProps {
  saved: CatalogFile;
  mayEdit: boolean;
}

interface RowProps extends Props {
  /** A key or a wildcard. */
  item: string;
  /** Absent for a wildcard, and for a permission that the file does not define. */
  permission?: CatalogPermission;
}

function Row({ item, permission, ...props }: RowProps) {
  const { file, saved, mayEdit, onEdit } = props;
  const { describe } = usePermissions();
  const name = permission ? (permission.description ?? item) : describe(item);
  const before = saved.permissions.find((it) => it.key === item);
  const cells = rolesInOrder(file, saved).map((role) => {
    const isGiven = hasPermission(role, item);
    const savedRole = saved.roles.find((it) => it.slug === role.slug);
    const wasGiven = (!permission || !!before) && hasPermission(savedRole, item);
    return { role, isGiven, isChanged: isGiven !== wasGiven };
  });
  const isRedefined = !!permission && (!before || before.description !== permission.description);
  const open = (it: CatalogPermission) =>
    dialog.set(<ChangePermission {...props} permission={it} isSaved={!!before} />);
  return (
    <tr className={isRedefined || cells.some((cell) => cell.isChanged) ? "changed" : undefined}>
      <th scope="row">
        <div>
          {permission && mayEdit ? <button onClick={() => open(permission)}>{name}</button> : <span>{name}</span>}
          <code>
            <PermissionKey value={item} />
          </code>
        </div>
      </th>
      {cells.map(({ role, isGiven, isChanged }) => (
        <td key={role.slug} className={isChanged ? "diff" : undefined}>
          <label className="tick">
            <input
              type="checkbox"
              aria-label={`${capitalized(role.slug)}: ${name}`}
              checked={isGiven}
              disabled={!mayEdit || wildcardFor(role, item) !== undefined}
              onChange={(event) => onEdit(setTick(role.slug, item, event.target.checked))}
            />
          </label>
        </td>
      ))}
    </tr>
  );
}

function GroupHead({ file, title, children }: { file: CatalogFile; title: string; children?: ReactNode }) {
  return (
    <tr className="perms-type">
      <th colSpan={file.roles.length + 1} scope="rowgroup">
        <div>
          <b>{title}</b>
          {children}
        </div>
      </th>
    </tr>
  );
}

function TypeRows({ type, ...props }: Props & { type: string | undefined }) {
  const { namespace, file, mayEdit } = props;
  const permissions = file.permissions.filter((it) => typeOf(file, it) === type);
  if (type === undefined && permissions.length === 0) return null;
  const title = type ? capitalized(type) : t("Other permissions");
  return (
    <tbody>
      <GroupHead file={file} title={title}>
        {mayEdit && (
          <DialogButton label={t("Add a permission")} of={title}>
            <NewPermission {...props} start={type ? `${namespace}.${type}.` : `${namespace}.`} />
          </DialogButton>
        )}
      </GroupHead>
      {permissions.map((it) => (
        <Row key={it.key} {...props} item={it.key} permission={it} />
      ))}
    </tbody>
  );
}

function ItemRows({ title, items, ...props }: Props & { title: string; items: string[] }) {
  if (items.length === 0) return null;
  return (
    <tbody>
      <GroupHead file={props.file} title={title} />
      {items.map((item) => (
        <Row key={item} {...props} item={item} />
      ))}
    </tbody>
  );
}

export function PermissionTable(props: Props) {
  const { namespace, file, saved } = props;
  const inRoles = [...saved.roles, ...file.roles].flatMap((role) => role.permissions);
  const items = [...new Set([`${namespace}.*`, ...USUAL_CORE_KEYS, ...inRoles])];
  const wildcards = items.filter((item) => item.endsWith("*"));
  const core = items.filter((item) => item.startsWith("core."));
  const isDefined = (item: string) => file.permissions.some((it) => it.key === item);
  const deprecated = items.filter((item) => !wildcards.includes(item) && !core.includes(item) && !isDefined(item));
  return (
    <div className="perms" tabIndex={0} role="group" aria-label={t("Permissions and roles")}>
      <table>
        <thead>
          <tr>
            <th scope="col">{t("Permission")}</th>
            {rolesInOrder(file, saved).map((role) => (
              <th key={role.slug} scope="col">
                {capitalized(role.slug)}
              </th>
            ))}
          </tr>
        </thead>
        {file.object_types.map(({ name }) => (
          <TypeRows key={name} {...props} type={name} />
        ))}
        <TypeRows {...props} type={undefined} />
        <ItemRows {...props} title={t("Several permissions at once")} items={wildcards} />
        <ItemRows {...props} title={t("Folders and sharing")} items={core} />
        <ItemRows {...props} title={t("Deprecated")} items={deprecated} />
      </table>
    </div>
  );
}
