// What the server has seen of an application, and the token that was just created for it.

import { urlOf } from "../../api/client";
import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { capitalized } from "../../components/catalog";
import { useCaller } from "../../shell/caller";
import { store } from "../../shell/store";

export const WATCHING_PERMISSIONS = ["core.module.read", "core.audit.read", "core.user.read"];

type Tab = "permissions" | "customers" | "connect";

export const applicationPage = (name: string, tab?: Tab) => `/applications/${name}${tab ? `/${tab}` : ""}`;

/** The address at which this browser reaches Charter, for a shell. */
export const quotedServerUrl = () => `'${urlOf({ path: "/" }).href.replace(/\/$/, "").replaceAll("'", "%27")}'`;

/** It takes the token from the last step of a new application to the application's page. */
export const newToken = store<string>();

export function useMayWatch(): boolean {
  const caller = useCaller();
  return WATCHING_PERMISSIONS.every((key) => caller.can(key));
}

/** Reads nothing for a caller who may not watch the application. */
export function useConnection(name: string, everyMilliseconds: number) {
  const request = useMayWatch() && get("/integrations/{name}/connection", { path: { name } });
  return useRead(request, { every: everyMilliseconds });
}

/** Turns `recipe-box` into `Recipe box`, as the names of its roles have it. */
export const shownName = (name: string) => capitalized(name.replace(/[-_]/g, " "));
