// The export of who may do what on an object: every permission, with a row for each user.

import { objectReference, subjectReference } from "../../api/references";
import { post } from "../../api/requests";
import type { CharterObject, Permission, Schema } from "../../api/types";
import { usePermissions } from "../../components/catalog";
import { conditions } from "../../components/eligibilities";
import { ExportButton } from "../../components/ExportButton";
import { readParts } from "../../components/exportParts";
import { type Cell, type Export, readPages } from "../../components/files";
import { objectName, subjectName, userName } from "../../components/names";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { target } from "../requests/words";
import { how, needsNoApproval, type UserAccess } from "./accessLines";

type Pages = Schema<"WhoCanResponse">[];

const HEAD = ["username", "name", "permission", "access", "from", "until", "subject", "object", "object_id"];

function rowsOf(permission: string, pages: Pages): Cell[][] {
  const { details, eligibilities } = pages[0] ?? {};
  const users = (access: string, rows: UserAccess[] = []) =>
    rows.map((it) => [
      it.user.username,
      userName(it.user),
      permission,
      access,
      how(it),
      it.until,
      `user:${it.user.id}`,
    ]);
  return [
    ...pages.flatMap((page) => users("allowed", page.users)),
    ...users("only_inside", details?.inside),
    ...users("denied", details?.denied),
    ...(eligibilities?.items ?? []).map((it) => [
      it.subject.user?.username,
      subjectName(it.subject),
      permission,
      needsNoApproval(it) ? "can_take" : "may_ask",
      `${target(it)}: ${conditions(it)}`,
      undefined,
      subjectReference(it.subject),
    ]),
  ];
}

function gapsOf(permission: string, pages: Pages): string[] {
  const { details, eligibilities } = pages[0] ?? {};
  const hidden = details?.denied_hidden ?? 0;
  const unlisted = (eligibilities?.hidden ?? 0) + (eligibilities?.more ?? 0);
  const gaps = [
    details?.incomplete && t("A limit was reached. Users who are denied, or allowed only inside, may be missing."),
    hidden > 0 &&
      t("{count} user is denied whose name you may not see.|{count} users are denied whose names you may not see.", {
        count: hidden,
      }),
    unlisted > 0 && t("Rights to ask that are not listed: {count}", { count: unlisted }),
  ];
  return gaps.flatMap((gap) => (gap ? `${permission}: ${gap}` : []));
}

async function readAccess(object: CharterObject, permissions: Permission[], as_of?: string): Promise<Export> {
  const reference = objectReference(object);
  const readAll = async () => {
    const lists = [];
    for (const { key: permission } of permissions) {
      const list = await readPages((cursor) =>
        post("/who-can", {
          body: { permission, object: reference, cursor, limit: 500 },
          query: { details: "true", as_of },
        }),
      );
      lists.push({ ...list, permission, gaps: [...list.gaps, ...gapsOf(permission, list.pages)] });
    }
    return lists;
  };
  const { parts, stamp } = await readParts(readAll, (lists) => lists);
  const path = objectName(object);
  const rows = parts.flatMap(({ permission, pages }) => rowsOf(permission, pages));
  // A long path would push the id out of the file's name.
  const name = `access_${object.id}_${path}`;
  const question = t("Who may do what on {object}?", { object: path });
  return { ...stamp, name, question, head: HEAD, rows: rows.map((row) => [...row, path, reference]) };
}

export function ExportAccess({ object }: { object: CharterObject }) {
  const as_of = useMoment();
  const { permissions, isComplete } = usePermissions(object);
  return isComplete && <ExportButton read={() => readAccess(object, permissions, as_of)} />;
}
