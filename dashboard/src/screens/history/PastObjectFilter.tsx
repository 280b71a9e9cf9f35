// A picker for the object that the history is about. It also finds objects that were deleted.

import { useRead } from "../../api/queries";
import { get } from "../../api/requests";
import type { AuditEntry } from "../../api/types";
import { resourceName } from "../../components/auditEntries";
import { joined, matching, PLATFORM, useObjects } from "../../components/choices";
import { type Choice, type Choices, Picker, type PickerProps } from "../../components/Picker";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";

const DELETED_SHOWN = 20;

function deletedChoice({ object, old, recorded_at }: AuditEntry): Choice[] {
  const { object_type, parent_name } = (old ?? {}) as { object_type?: string; parent_name?: string };
  if (!object || !object_type) return [];
  const deleted = t("deleted on {time}", { time: shortTime(recorded_at) });
  const hint = [object_type, parent_name, deleted].filter(Boolean).join(", ");
  return [{ id: `${object_type}:${object.id}`, name: object.name ?? object.id, hint }];
}

function useDeletedObjects(text: string): Choices {
  const query = { type: "object.deleted", q: text.trim().slice(0, 128), limit: DELETED_SHOWN };
  const { data, isFetching, error } = useRead(query.q !== "" && get("/audit", { query }));
  const more = data?.next ? t("More deleted objects match. Type more of the name.") : undefined;
  // The history also matches the author and the reason.
  const choices = matching((data?.items ?? []).flatMap(deletedChoice), text);
  return { choices, isLoading: isFetching, error: error ?? more };
}

export function usePastObjects(text: string): Choices {
  const existing = useObjects(text);
  return { ...existing, ...joined(existing, useDeletedObjects(text)) };
}

function usePastScopes(text: string): Choices {
  return joined({ choices: matching([PLATFORM], text) }, usePastObjects(text));
}

export function usePastObjectName(reference: string | undefined): string | undefined {
  const isPlatform = reference === PLATFORM.id;
  // Unlike the object itself, its entries outlast it.
  const entries = useRead(!!reference && !isPlatform && get("/audit", { query: { object: reference, limit: 1 } }));
  const object = entries.data?.items[0]?.object;
  if (isPlatform) return PLATFORM.name;
  return object ? resourceName(object) : reference;
}

interface Props extends Partial<Pick<PickerProps, "label" | "placeholder" | "inline">> {
  withPlatform?: boolean;
  value?: string;
  onChange: (value?: string) => void;
}

export function PastObjectFilter({ value, onChange, withPlatform, ...picker }: Props) {
  const name = usePastObjectName(value);
  return (
    <Picker
      label={t("About an object")}
      {...picker}
      useChoices={withPlatform ? usePastScopes : usePastObjects}
      value={value && name ? { id: value, name } : undefined}
      onChange={(chosen) => onChange(chosen?.id)}
    />
  );
}
