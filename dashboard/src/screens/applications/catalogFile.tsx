// The field for a catalog file. Only the server reads the file, so that every program takes the same files.

import { FileField } from "../../components/form";
import { t } from "../../i18n/texts";

/** The server's limit for a request. */
const FILE_BYTES_MAX = 1024 * 1024;

export const CATALOG_FILE_FIELD = (
  <FileField name="file" label={t("YAML or JSON file")} accept=".yaml,.yml,.json" bytesMax={FILE_BYTES_MAX} />
);
