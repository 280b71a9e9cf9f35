// A text to copy, such as a secret that is shown once.

import { useRef, useState } from "react";
import { t } from "../i18n/texts";

export function Copy({ label, text }: { label: string; text: string }) {
  const input = useRef<HTMLInputElement & HTMLTextAreaElement>(null);
  const Control = text.includes("\n") ? "textarea" : "input";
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
        <Control ref={input} className="in" readOnly aria-label={label} value={text} />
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
