// How far a new application is.

import { t } from "../../i18n/texts";

const STEPS = {
  describe: t("Describe it"),
  roles: t("Roles"),
  users: t("Users"),
  connect: t("Connect"),
  asked: t("First question"),
};

export type Step = keyof typeof STEPS;

export function Steps({ current }: { current: Step }) {
  return (
    <ol className="steps" aria-label={t("Progress")}>
      {Object.entries(STEPS).map(([step, name]) => (
        <li key={step} aria-current={step === current ? "step" : undefined}>
          {name}
        </li>
      ))}
    </ol>
  );
}
