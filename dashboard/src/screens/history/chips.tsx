// The filters of the history. A filter without a value is a dashed chip that offers its choices.

import { type ReactNode, useRef, useState } from "react";
import { Dialog, Popover } from "react-aria-components";
import { Icon } from "../../components/Icon";
import { Picker, type PickerProps } from "../../components/Picker";
import { t } from "../../i18n/texts";

interface ChipProps {
  label: string;
  /** The name of the chosen value. */
  name: string | undefined;
  onChange: (value: string | undefined) => void;
}

function Chip({ label, name, onChange, children }: ChipProps & { children: ReactNode }) {
  const chip = useRef<HTMLSpanElement>(null);
  const remove = () => {
    chip.current?.querySelector<HTMLElement>("button, select")?.focus();
    onChange(undefined);
  };
  return (
    <span className={name ? "chip chip--on" : "chip"} ref={chip}>
      {children}
      {name && (
        <button className="chip-remove" aria-label={`${t("Remove the filter")}: ${label}`} onClick={remove}>
          <Icon name="close" />
        </button>
      )}
    </span>
  );
}

export function PickerChip({ useChoices, ...chip }: ChipProps & Pick<PickerProps, "useChoices">) {
  const [isOpen, setOpen] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  return (
    <Chip {...chip}>
      <button className="chip-text" ref={button} aria-haspopup="dialog" onClick={() => setOpen(true)}>
        {!chip.name && <Icon name="plus" />}
        {chip.label} {chip.name && <b>{chip.name}</b>}
      </button>
      <Popover
        className="popover chip-picker"
        placement="bottom start"
        offset={4}
        triggerRef={button}
        isOpen={isOpen}
        onOpenChange={setOpen}
      >
        <Dialog aria-label={chip.label}>
          <Picker
            inline
            autoFocus
            label={chip.label}
            placeholder={t("Type a name.")}
            useChoices={useChoices}
            value={undefined}
            onChange={(choice) => {
              if (!choice) return;
              chip.onChange(choice.id);
              setOpen(false);
            }}
          />
        </Dialog>
      </Popover>
    </Chip>
  );
}

/** The browser's own list lies invisibly over the chip's text. */
export function SelectChip({
  value = "",
  options,
  ...chip
}: ChipProps & { value?: string; options: Record<string, string> }) {
  const all = { "": t("Everything"), ...options, ...(value && !(value in options) ? { [value]: chip.name } : {}) };
  return (
    <Chip {...chip}>
      <span className="chip-text">
        {!chip.name && <Icon name="plus" />}
        {chip.name ? <b>{chip.name}</b> : chip.label}
        <select
          aria-label={chip.label}
          value={value}
          onChange={({ target }) => chip.onChange(target.value || undefined)}
        >
          {Object.entries(all).map(([option, name]) => (
            <option key={option} value={option}>
              {name}
            </option>
          ))}
        </select>
      </span>
    </Chip>
  );
}
