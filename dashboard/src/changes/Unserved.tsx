// Warns in a preview that an application would not honour a share, and lets an administrator change that at once.

import { useMutation } from "@tanstack/react-query";
import { read, send } from "../api/client";
import { refresh } from "../api/queries";
import { get, patch } from "../api/requests";
import type { Schema } from "../api/types";
import { groupName, subjectName } from "../components/names";
import { ErrorText, Note } from "../components/states";
import { t } from "../i18n/texts";
import { shownName } from "../screens/applications/connection";
import { useCaller } from "../shell/caller";

type Unserved = Schema<"UnservedSubject">;

async function serveGroup(name: string, group: Schema<"GroupRef">) {
  const { acts_for, changed_at } = await read(get("/integrations/{name}", { path: { name } }));
  const body = { acts_for: [...acts_for.map((it) => it.slug), group.slug] };
  await send(patch("/integrations/{name}", { path: { name }, version: changed_at, body }));
  await refresh();
}

export function UnservedNote({ unserved: { application, subject, cure } }: { unserved: Unserved }) {
  const { administrator } = useCaller();
  const serve = useMutation({ mutationFn: (group: Schema<"GroupRef">) => serveGroup(application, group) });
  const names = { name: shownName(application), subject: subjectName(subject) };
  const offered = administrator ? cure : undefined;
  return (
    <div className="unserved">
      <Note icon="warn">
        <strong className="marked">
          {subject.user
            ? t("{name} does not serve {subject}, so they will still get a no there.", names)
            : t("{name} does not serve the group {subject}, so its members may still get a no there.", names)}
        </strong>{" "}
        {offered
          ? t(
              "An application can check the users whom it serves, and act in their name inside its folder. The button takes effect at once.",
            )
          : t("An administrator can change whom the application serves.")}
      </Note>
      {offered && (
        <button
          className="btn"
          type="button"
          aria-busy={serve.isPending}
          onClick={() => serve.isPending || serve.mutate(offered)}
        >
          {t("Let {name} serve “{group}”", { name: names.name, group: groupName(offered) })}
        </button>
      )}
      {serve.error && (
        <Note icon="warn" alert>
          <ErrorText error={serve.error} />
        </Note>
      )}
    </div>
  );
}
