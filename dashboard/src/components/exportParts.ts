// An export that takes several lists. They have to be of one version.

import { t } from "../i18n/texts";
import type { Stamp } from "./files";

const ATTEMPTS = 3;

/** Reads the parts, again if the policy changed between them. Returns them with the stamp of the whole. */
export async function readParts<Parts>(
  read: () => Promise<Parts>,
  stampsOf: (parts: Parts) => Stamp[],
  attempts = ATTEMPTS,
): Promise<{ parts: Parts; stamp: Required<Stamp> }> {
  const parts = await read();
  const stamps = stampsOf(parts);
  const [first] = stamps;
  if (!first) throw new Error(t("There is nothing to export."));
  const gaps = new Set(stamps.flatMap((stamp) => stamp.gaps ?? []));
  if (stamps.some((stamp) => stamp.version !== first.version)) {
    if (attempts > 1) return readParts(read, stampsOf, attempts - 1);
    const version = String(Math.max(...stamps.map((stamp) => stamp.version)));
    gaps.add(t("The list changed while it was read, up to version {version}.", { version }));
  }
  return { parts, stamp: { version: first.version, time: first.time, gaps: [...gaps] } };
}
