// The addresses of earlier releases. People have them in bookmarks and e-mails, and gateways still send users to some.

const MOVED: [earlier: RegExp, present: string][] = [
  [/^\/access-requests(?=\/|$)/, "/requests"],
  [/^\/ask$/, "/requests?ask=1"],
  [/^\/(integrations|services|catalog)$|^\/modules(?=\/|$)/, "/applications"],
  [/^\/(today|my-access)$/, "/"],
  [/^\/invitations$/, "/people?state=invited"],
  [/^\/agents$/, "/system/agents"],
  [/^\/apps(?=\/|$)/, "/system/deploys"],
  [/^\/(settings|account\/sign-ins)$/, "/account"],
  [/^(\/people\/[^/]+)\/permissions$/, "$1"],
  [/^(\/people\/[^/]+)\/(sessions|tokens)$/, "$1/sign-ins"],
  [/^(\/people\/[^/]+)\/decisions$/, "$1/history"],
];

/** Returns where an address leads today, with its query. */
export function presentAddress(address: string): string {
  const [, path = "", query] = /^([^?]*)\??(.*)$/s.exec(address) ?? [];
  const moved = MOVED.find(([earlier]) => earlier.test(path));
  if (!moved) return address;
  const present = path.replace(...moved);
  return query ? `${present}${present.includes("?") ? "&" : "?"}${query}` : present;
}
