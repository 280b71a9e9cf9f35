// The heading and the tabs of the screens under Audit.

import { type ReactNode, useEffect, useRef } from "react";
import { Heading, Tabs } from "../../components/layout";
import { t } from "../../i18n/texts";
import { useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { ChooseMoment } from "../../shell/Past";

export function HistoryHeading({ title, children }: { title: string; children?: ReactNode }) {
  const isPast = useMoment() !== undefined;
  const caller = useCaller();
  const frame = useRef<HTMLDivElement>(null);
  // On a phone the tabs scroll sideways, and the current tab may be out of sight.
  useEffect(() => {
    frame.current?.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest", inline: "nearest" });
  }, []);
  // A reviewer opens their reviews without the other pages.
  if (!caller.can("core.audit.read")) return <Heading title={title}>{children}</Heading>;
  return (
    <div className="audit-heading" ref={frame}>
      <Heading title={title}>
        {children}
        <ChooseMoment />
      </Heading>
      <Tabs
        label={t("Audit")}
        tabs={[
          ["/history", t("Changes")],
          !isPast && ["/history/access", t("Access over time")],
          !isPast && ["/reviews", t("Access reviews")],
          !isPast && ["/findings", t("Findings")],
          !isPast && ["/history/decisions", t("Decisions")],
          !isPast && ["/history/sign-ins", t("Sign-ins")],
          !isPast && caller.uses("access_files") && ["/history/sets", t("Access in files")],
          !isPast && ["/history/proofs", t("Proofs")],
        ]}
      />
    </div>
  );
}
