// The roles that the caller is eligible for.

import type { ReactNode } from "react";
import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import { Option, Section } from "../../components/layout";
import { Failure, More } from "../../components/states";
import { t } from "../../i18n/texts";
import { AskByEligibility } from "./Ask";
import { rulesText, target } from "./words";

export function CanAskFor({ children }: { children?: ReactNode }) {
  const query = usePages((cursor) => get("/user/me/eligibilities", { query: { cursor } }));
  const eligibilities = query.data?.pages.flatMap((page) => page.items) ?? [];
  if (eligibilities.length === 0 && !query.hasNextPage && !query.error && !children) return null;
  return (
    <Section title={t("What you can ask for")}>
      {query.error && <Failure error={query.error} />}
      <ul className="options">
        {eligibilities.map((it) => (
          <Option key={it.id} title={target(it)} about={rulesText(it.rules)}>
            <AskByEligibility eligibility={it} />
          </Option>
        ))}
        {children}
      </ul>
      <More query={query} />
    </Section>
  );
}
