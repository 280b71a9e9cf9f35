// The part of the address behind `#`, which says what is shown. An editor can ask before its page is left.

import { presentAddress } from "./redirects";
import { store } from "./store";

/** Returns the browser's address, after it has replaced an address that has moved. */
function inBrowser(): string {
  const typed = location.hash.slice(1) || "/";
  const present = presentAddress(typed);
  if (present !== typed) history.replaceState(null, "", `#${present}`);
  return present;
}

export const shownAddress = store<string>();

/** Returns whether it holds the user back. It can call `leave` later. */
export const leaveGuard = store<(from: string, to: string, leave: () => void) => boolean>();

export function navigate(to: string, { replace = false } = {}) {
  const leave = () => {
    history[replace || to === inBrowser() ? "replaceState" : "pushState"](null, "", `#${to}`);
    shownAddress.set(to);
  };
  if (!leaveGuard.get()?.(inBrowser(), to, leave)) leave();
}

/** Starts to follow links and the back button. */
export function followHistory() {
  shownAddress.set(inBrowser());
  addEventListener("popstate", () => {
    const from = shownAddress.get() ?? "/";
    const to = inBrowser();
    // The browser has changed the address already. A user who is held back gets that of their page again.
    if (leaveGuard.get()?.(from, to, () => history.back())) history.pushState(null, "", `#${from}`);
    else shownAddress.set(to);
  });
}

export function split(address = "/"): { path: string; parameters: Partial<Record<string, string>> } {
  const [, path = "", search] = /^([^?]*)(.*)$/s.exec(address) ?? [];
  return { path, parameters: Object.fromEntries(new URLSearchParams(search)) };
}

/** Returns the variable segments of a path that fits a pattern such as `/people/:id/:tab?`. */
export function match(pattern: string, path: string): Partial<Record<string, string>> | undefined {
  const expression = pattern.replace(/\/:(\w+)(\?)?/g, "(?:/(?<$1>[^/]+))$2");
  const found = new RegExp(`^${expression}$`).exec(path);
  if (!found) return undefined;
  const segments: Partial<Record<string, string>> = found.groups ?? {};
  // Unlike `decodeURIComponent`, this takes an address that was cut off in the middle of an escape.
  const decode = (text: string) => new URLSearchParams(`s=${text.replace(/[+&]/g, encodeURIComponent)}`).get("s") ?? "";
  return Object.fromEntries(Object.entries(segments).map(([name, text]) => [name, text && decode(text)]));
}
