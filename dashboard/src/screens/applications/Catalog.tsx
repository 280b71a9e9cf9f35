// All permissions by namespace, and catalog files for programs that have no module.

import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import { read } from "../../api/client";
import { useRead } from "../../api/queries";
import { get, post, remove } from "../../api/requests";
import { Change } from "../../changes/Change";
import { useCatalog, useIsOffered } from "../../components/catalog";
import { download } from "../../components/files";
import { Section, Table } from "../../components/layout";
import { PermissionKey } from "../../components/names";
import { Failure, Loaded } from "../../components/states";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { CATALOG_FILE_FIELD } from "./catalogFile";
import { useModules } from "../operations/status";

function ApplyFile() {
  return (
    <Change
      label={t("Apply a file")}
      title={t("Apply a catalog file")}
      submit={t("Apply")}
      about={t("It replaces the earlier file of its namespace. Permissions that it leaves out become deprecated.")}
      done={t("The catalog is applied.")}
      required={["file"]}
      fields={CATALOG_FILE_FIELD}
      request={({ file }) => post("/catalog", { body: { file } })}
    />
  );
}

function DownloadFile({ namespace }: { namespace: string }) {
  const file = `${namespace}.yaml`;
  const save = useMutation({
    async mutationFn() {
      const catalog = await read(get("/catalog/{namespace}", { path: { namespace } }));
      download(file, (await import("./yaml")).stringify(catalog));
    },
  });
  return (
    <>
      <button className="btn" onClick={() => save.mutate()}>
        {t("Download {file}", { file })}
      </button>
      {save.error && <Failure error={save.error} />}
    </>
  );
}

export function Catalog() {
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  const { query, tree } = useCatalog();
  const isOffered = useIsOffered();
  const [showsCore, setShowsCore] = useState(false);
  const modules = useModules().data?.items;
  const applications = useRead(caller.can("core.module.read") && get("/integrations")).data?.items;
  const hasOwnPage = (namespace: string) => !isPast && !!applications?.some((it) => it.name === namespace);
  const isRemovable = (namespace: string) =>
    caller.can("core.module.uninstall") && namespace !== "core" && !modules?.some((it) => it.name === namespace);
  return (
    <>
      <Section title={t("Permissions")} actions={caller.can("core.module.install") && <ApplyFile />}>
        <label className="tick">
          <input type="checkbox" checked={showsCore} onChange={(event) => setShowsCore(event.target.checked)} />
          {t("Also show the permissions of Charter itself")}
        </label>
      </Section>
      <Loaded query={query}>
        {() =>
          tree
            .filter(({ namespace }) => (showsCore || namespace !== "core") && !hasOwnPage(namespace))
            .map(({ namespace, resources }) => (
              <Section
                key={namespace}
                title={namespace}
                actions={
                  <>
                    {namespace !== "core" && <DownloadFile namespace={namespace} />}
                    {isRemovable(namespace) && (
                      <Change
                        label={t("Remove")}
                        of={namespace}
                        title={t("Remove {name}", { name: namespace })}
                        about={t(
                          "The namespace must have no objects. Its permissions are removed from roles and allows.",
                        )}
                        done={t("The namespace is removed.")}
                        confirmName={namespace}
                        request={() => remove("/catalog/{namespace}", { path: { namespace } })}
                      />
                    )}
                  </>
                }
              >
                <div className="catalog">
                  <Table
                    label={namespace}
                    rows={resources.flatMap((resource) => resource.permissions).filter((it) => isOffered(it.key))}
                    rowKey={(it) => it.key}
                    empty={t("None")}
                    columns={[
                      {
                        head: t("Permission"),
                        cell: (it) => (
                          <>
                            {it.description}
                            {it.deprecated && <small>{t("Deprecated")}</small>}
                          </>
                        ),
                      },
                      {
                        head: t("Key"),
                        cell: (it) => (
                          <code>
                            <PermissionKey value={it.key} />
                          </code>
                        ),
                      },
                      {
                        head: t("Applies to"),
                        cell: (it) =>
                          it.object_types.map((type) => (type === "any" ? t("every object") : type)).join(", ") ||
                          t("the platform"),
                      },
                    ]}
                  />
                </div>
              </Section>
            ))
        }
      </Loaded>
    </>
  );
}
