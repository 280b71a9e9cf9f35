// A catalog file in a dialog: its field, and how it is read.

import { useQuery } from "@tanstack/react-query";
import type { Schema } from "../../api/types";
import { FileField } from "../../components/form";
import { t } from "../../i18n/texts";

/** The server's limit for a request. */
const FILE_BYTES_MAX = 1024 * 1024;

export const CATALOG_FILE_FIELD = (
  <FileField name="file" label={t("YAML or JSON file")} accept=".yaml,.yml,.json" bytesMax={FILE_BYTES_MAX} />
);

/** The parser is large, and only the screens with such a file need it. */
export function useYaml() {
  return useQuery({ queryKey: ["yaml"], queryFn: async () => (await import("./yaml")).parse, staleTime: "static" });
}

/** Names the first character that looks like a space or like nothing, and is neither to YAML. */
function invisibleCharacter(text: string): string | undefined {
  const found = /(?!^\uFEFF| )[\p{Z}\p{Cf}]/u.exec(text);
  if (!found) return undefined;
  const code = found[0].codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0") ?? "";
  const number = text.slice(0, found.index).split("\n").length;
  return t("Line {number} has the invisible character U+{code}.", { number, code });
}

/** Throws if the text is no catalog. */
export function readCatalog(parse: (text: string) => unknown, text: string) {
  try {
    return parseCatalog(parse, text);
  } catch (error) {
    const invisible = invisibleCharacter(text);
    throw invisible && error instanceof Error ? new Error(`${invisible} ${error.message}`, { cause: error }) : error;
  }
}

function parseCatalog(parse: (text: string) => unknown, text: string) {
  const catalog = parse(text) as Schema<"CatalogDocument"> | null;
  if (typeof catalog?.namespace !== "string") throw new Error(t("The file has no “namespace”."));
  return { ...catalog, namespace: catalog.namespace };
}
