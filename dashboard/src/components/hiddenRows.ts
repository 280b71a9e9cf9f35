// The one sentence for a list that the server marks as incomplete, on the screen and in an export.

import { t } from "../i18n/texts";

export function hiddenRows(pages: { complete?: boolean }[]): string[] {
  const isIncomplete = pages.some((page) => page.complete === false);
  return isIncomplete ? [t("This list may be incomplete: it has only what you may see.")] : [];
}
