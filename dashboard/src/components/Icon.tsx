// The drawn marks. They always stand beside a word, so screen readers skip them.

const PAPER = "var(--paper)";
const SOLID = { fill: "currentColor", stroke: "none" };

/** The shapes of states and of the line of scopes. */
const MARKS = {
  allow: (
    <>
      <circle cx="7" cy="7" r="6.5" {...SOLID} />
      <path d="m4.2 7.3 2 2 3.7-4.3" stroke={PAPER} strokeWidth="1.6" />
    </>
  ),
  deny: (
    <>
      <path d="M.5.5h13v13H.5z" {...SOLID} />
      <path d="m4.4 4.4 5.2 5.2m0-5.2-5.2 5.2" stroke={PAPER} strokeWidth="1.6" />
    </>
  ),
  unset: (
    <>
      <circle cx="7" cy="7" r="5.8" fill={PAPER} strokeWidth="1.3" />
      <path d="M4.5 7h5" strokeWidth="1.3" />
    </>
  ),
  pass: <circle cx="7" cy="7" r="3" fill={PAPER} strokeWidth="1.5" />,
  own: <circle cx="7" cy="7" r="3.8" {...SOLID} />,
  ring: <circle cx="7" cy="7" r="4" fill={PAPER} />,
};

const ICONS = {
  down: "m4 6 4 4 4-4",
  close: "m4 4 8 8m0-8-8 8",
  plus: "M8 2.5v11M2.5 8h11",
  find: "M11.5 7a4.5 4.5 0 1 1-9 0 4.5 4.5 0 0 1 9 0m-1 3.5L14 14",
  warn: "M8 2 14.5 13.5h-13zM8 6.5v3.5m0 1.5v.5",
  ok: "m3 8.5 3.2 3.2L13 4.5",
  group:
    "M7.7 5a2.2 2.2 0 1 1-4.4 0 2.2 2.2 0 0 1 4.4 0m5 1a1.7 1.7 0 1 1-3.4 0 1.7 1.7 0 0 1 3.4 0M1.5 13c0-2.6 1.7-4.2 4-4.2s4 1.6 4 4.2m1.6-3.4c2 0 3.4 1.2 3.4 3.2",
  user: "M10.6 5a2.6 2.6 0 1 1-5.2 0 2.6 2.6 0 0 1 5.2 0M3 13.5c0-2.9 2-4.6 5-4.6s5 1.7 5 4.6",
  ceiling: "M2 3h12M8 14V6M5 9l3-3 3 3",
  lock: "M3.5 7.5h9v6h-9zM5.5 7.5V5a2.5 2.5 0 0 1 5 0v2.5",
  clock: "M13.8 8A5.8 5.8 0 1 1 2.2 8a5.8 5.8 0 0 1 11.6 0M8 4.8V8l2.2 1.6",
  help: "M14.5 8a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0M6.2 6.4a1.8 1.8 0 1 1 2.7 1.5c-.6.4-.9.7-.9 1.5m0 1.2V12",
  menu: "M2 4.5h12M2 8h12m-12 3.5h12",
};

export type IconName = keyof typeof ICONS;

export function Mark({ name }: { name: keyof typeof MARKS }) {
  return (
    <svg className="s" viewBox="0 0 14 14" aria-hidden="true">
      {MARKS[name]}
    </svg>
  );
}

export function Icon({ name }: { name: IconName }) {
  return (
    <svg className={name === "down" ? "c" : "i"} viewBox="0 0 16 16" aria-hidden="true">
      <path d={ICONS[name]} />
    </svg>
  );
}

export function Brand() {
  return (
    <>
      <svg viewBox="0 0 26 12" aria-hidden="true" strokeWidth="1.6">
        <path d="M6.6 6h3.8m5.2 0H18" />
        <circle cx="4" cy="6" r="2.6" />
        <circle cx="13" cy="6" r="2.6" />
        <path d="M18 2h8v8h-8z" {...SOLID} />
      </svg>
      {"Charter"}
    </>
  );
}
