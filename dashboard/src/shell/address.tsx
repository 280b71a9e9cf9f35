// What a page shows is in its address, so that it can be sent to others. That includes the moment in the past.

import { type ComponentProps, createContext, useContext, useSyncExternalStore } from "react";
import { navigate, shownAddress, split } from "./history";

type Parameters = Partial<Record<string, string>>;

const useSplitAddress = () => split(useSyncExternalStore(shownAddress.subscribe, shownAddress.get));

export const usePath = () => useSplitAddress().path;

export const SegmentsContext = createContext<Parameters>({});

/** Returns the variable segments of the screen's path. */
export const useSegments = () => useContext(SegmentsContext);

/** Returns the offset or time that the pages are shown as of, unless it is the present. */
export function useMoment(): string | undefined {
  return useSplitAddress().parameters.at || undefined;
}

function join(path: string, parameters: Parameters): string {
  const search = new URLSearchParams(
    Object.entries(parameters).filter((entry): entry is [string, string] => !!entry[1]),
  );
  return search.size > 0 ? `${path}?${search}` : path;
}

function changeParameters(changes: Parameters, { replace = true } = {}) {
  const { path, parameters } = split(shownAddress.get());
  navigate(join(path, { ...parameters, ...changes }), { replace });
}

/** Returns the parameters of the address, and a function that changes some. An empty value removes one. */
export function useAddress() {
  return [useSplitAddress().parameters, changeParameters] as const;
}

/** Adds parameters to a path. Those that it has already stay. */
export function address(to: string, parameters: Parameters): string {
  const own = split(to);
  return join(own.path, { ...parameters, ...own.parameters });
}

/** A link that stays at the moment that is shown. Without a path, it stays on the screen too. */
export function Link({ to, ...props }: ComponentProps<"a"> & { to: string }) {
  const path = usePath();
  const at = useMoment();
  return <a href={`#${address(to.startsWith("/") ? to : path + to, { at })}`} {...props} />;
}

export function useGoTo() {
  const at = useMoment();
  return (to: string) => navigate(address(to, { at }));
}
