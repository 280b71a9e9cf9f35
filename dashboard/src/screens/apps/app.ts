// How the screens name an app, and whether the caller has any to look at.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { useMoment, useSegments } from "../../shell/address";
import { useCaller } from "../../shell/caller";

/** The type of the object on which an app's permissions are granted. Its external id is the app's name. */
export const APP_TYPE = "core-app";

/** Returns the two segments of `TENANT/APP`. */
export function appPath(name: string) {
  const [tenant = "", app = ""] = name.split("/");
  return { tenant, app };
}

export const appPage = (name: string) => `/system/deploys/${name.split("/").map(encodeURIComponent).join("/")}`;

/** Without `from`, all of `to` is new. */
export const differencesPage = (name: string, from: string | null | undefined, to: string) =>
  `${appPage(name)}/${encodeURIComponent(from ?? "none")}/${encodeURIComponent(to)}`;

/** Returns the app that the address names. */
export function useAppName(): string {
  const { tenant = "", app = "" } = useSegments();
  return `${tenant}/${app}`;
}

/** Owners and those with a shared app have no platform-wide permission. The list of objects refuses no caller. */
export function useSeesDeploys(): boolean {
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  const mayHaveSome = !isPast && caller.object_types?.some((type) => type.name === APP_TYPE);
  const own = useRead(mayHaveSome && get("/objects", { query: { type: APP_TYPE, limit: 1 } }));
  return !!own.data?.items.length;
}
