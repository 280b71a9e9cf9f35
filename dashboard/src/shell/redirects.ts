// During a rolling upgrade, servers of release 0.6.0 put these addresses into e-mails and the redirects of gateways.

const MOVED: [earlier: RegExp, present: string][] = [
  [/^\/access-requests(?=\/|$)/, "/requests"],
  [/^\/ask$/, "/requests?ask=1"],
];

/** Returns where an address leads today, with its query. */
export function presentAddress(address: string): string {
  const [, path = "", query] = /^([^?]*)\??(.*)$/s.exec(address) ?? [];
  const moved = MOVED.find(([earlier]) => earlier.test(path));
  if (!moved) return address;
  const present = path.replace(...moved);
  return query ? `${present}${present.includes("?") ? "&" : "?"}${query}` : present;
}
