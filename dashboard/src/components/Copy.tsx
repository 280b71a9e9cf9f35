// A text to copy, such as a secret that is shown once.

import { useRef, useState } from "react";
import { t } from "../i18n/texts";

const ROWS_MAX = 10;

export function Copy({ label, text, rowsMax = ROWS_MAX }: { label: string; text: string; rowsMax?: number }) {
  const input = useRef<HTMLInputElement & HTMLTextAreaElement>(null);
  const lines = text.split("\n").length;
  const Control = lines > 1 ? "textarea" : "input";
  const rows = lines > 1 ? Math.min(lines, rowsMax) : undefined;
  const [status, setStatus] = useState("");
  const copy = async () => {
    input.current?.select();
    try {
      await navigator.clipboard.writeText(text);
      setStatus(t("Copied."));
    } catch {
      // Browsers have no clipboard for pages without TLS.
      setStatus(t("The text is selected. Copy it with the keyboard."));
    }
  };
  return (
    <div>
      <div className="copy">
        <Control ref={input} className="in" readOnly rows={rows} aria-label={label} value={text} />
        <button className="btn" type="button" onClick={() => void copy()}>
          {t("Copy")}
        </button>
      </div>
      <p className="hint" role="status">
        {status}
      </p>
    </div>
  );
}
