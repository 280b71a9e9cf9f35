// The screens that modules describe, and what the caller may do on them.

import { useRead } from "../../api/queries";
import { type ApiRequest, get } from "../../api/requests";
import type { CharterObject, Schema } from "../../api/types";
import { language } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { moduleRequest, type Target } from "./requests";

export type Module = Schema<"ModuleScreens">;

/** The screens of one type of object, with their module. */
export type Described = Schema<"ScreenOfObject"> & { module: Module };

export const say = ({ en, de }: Schema<"ScreenText">) => (language === "de" ? (de ?? en) : en);

const UNTIL_STARTED_MILLISECONDS = 3_000;
const CALM_MILLISECONDS = 300_000;

/** Modules show only the present, so the past has no screens. */
export function useDescriptions() {
  const query = useRead(useMoment() === undefined && get("/module-screens"), {
    every: (list) => (list?.items.some((it) => it.cause) ? UNTIL_STARTED_MILLISECONDS : CALM_MILLISECONDS),
  });
  const modules = query.data?.items ?? [];
  const described = modules.flatMap((module) => (module.screens?.objects ?? []).map((it) => ({ ...it, module })));
  return {
    query,
    modules,
    described,
    of: (type: string | undefined): Described | undefined => described.find((it) => it.object_type === type),
  };
}

/** Where a part of a screen stands. Dialogs open outside their page, so this is a value and no context. */
export interface Scope {
  /** The name of the object. */
  name: string;
  may: (needs?: string[]) => boolean;
  /** While the state is not known, everything is offered, and the module decides. */
  isIn: (states?: string[]) => boolean;
  request: <Response = unknown>(method: string, path: string, target?: Target) => ApiRequest<Response>;
}

type Caller = ReturnType<typeof useCaller>;

export const isPermitted = (caller: Caller, module: Module, object: CharterObject | undefined, needs: string[] = []) =>
  needs.every((key) => caller.can(key, module.platform_wide.includes(key) ? undefined : object));

/** Without an object, the scope is the platform. */
export function useScope(module: Module, object?: CharterObject, state?: string): Scope {
  const caller = useCaller();
  return {
    name: object?.name ?? "",
    may: (needs) => isPermitted(caller, module, object, needs),
    isIn: (states = []) => states.length === 0 || state === undefined || states.includes(state),
    request: (method, path, target) => moduleRequest(method, module.module, path, { object: object?.id, ...target }),
  };
}
