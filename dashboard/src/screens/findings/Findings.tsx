// Access that is probably not needed: first what was not looked for, then the findings by their kind.

import { usePages } from "../../api/queries";
import { get } from "../../api/requests";
import type { Schema } from "../../api/types";
import { few } from "../../changes/summaryWords";
import { usePermissions } from "../../components/catalog";
import { SelectFilter } from "../../components/filters";
import { DenyMark } from "../../components/grantWords";
import { Section, Table } from "../../components/layout";
import { grantContent, onScope, RoleLink, SubjectLink, userName } from "../../components/names";
import { current, Loaded, More, Note } from "../../components/states";
import { DAY_MILLISECONDS, duration } from "../../i18n/format";
import { formatNumber, t } from "../../i18n/texts";
import { useAddress } from "../../shell/address";
import { Coverage } from "../decisions/Coverage";
import { HistoryHeading } from "../history/HistoryHeading";
import { rulesText, target } from "../requests/words";
import { Fix } from "./Fix";
import { Leavers } from "./Leavers";
import { type Finding, findingName, KINDS } from "./words";

type FindingList = Schema<"FindingList">;

const PAGE_SIZE = 100;
const OFFERED_DAYS = [1, 7, 30, 90, 365];
const USUAL_DAYS = 30;

const daysText = (days: number) => duration((days * DAY_MILLISECONDS) / 1_000);
const isKind = (text = ""): text is Finding["kind"] => Object.hasOwn(KINDS, text);

function limitsOf({ use_is_known, followers, grants_of_unknown_use, denies_not_examined }: FindingList): string[] {
  const texts = [
    !use_is_known && t("Unused access was not looked for, because the decisions of this period were not all recorded."),
    followers.permissions.length > 0 &&
      t("Followers may check {permissions} locally, so Charter can't tell whether they are used.", {
        permissions: few(followers.permissions),
      }),
    followers.log_reader_count > 0 &&
      t("These users read the log with a token, as followers do: {names}.", {
        names: few(followers.log_readers.map(userName), followers.log_reader_count),
      }),
    grants_of_unknown_use > 0 &&
      t("The use of {count} grant is not known.|The use of {count} grants is not known.", {
        count: grants_of_unknown_use,
      }),
    denies_not_examined > 0 &&
      t("{count} deny was not examined.|{count} denies were not examined.", { count: denies_not_examined }),
  ];
  return texts.filter((text) => text !== false);
}

function Holder({ grant, eligibility, role, user }: Finding) {
  if (user) return userName(user);
  const subject = grant?.subject ?? eligibility?.subject;
  return subject ? <SubjectLink subject={subject} /> : role && <RoleLink role={role} />;
}

function Content({ finding, describe }: { finding: Finding; describe: (key: string) => string }) {
  const { grant, eligibility, permissions, days_used: count } = finding;
  if (eligibility)
    return (
      <>
        {target(eligibility)}
        <small>{rulesText(eligibility.rules)}</small>
      </>
    );
  if (!grant) return permissions.map(describe).join(" · ");
  return (
    <>
      <DenyMark grant={grant} />
      {grantContent(grant, describe)}
      <small>{onScope(grant.scope)}</small>
      {count !== undefined && <small>{t("Used on at most {count} day|Used on at most {count} days", { count })}</small>}
    </>
  );
}

export function OfKind({
  kind,
  count,
  findings,
  days,
}: Schema<"FindingCount"> & { findings: Finding[]; days: number }) {
  const { describe } = usePermissions();
  const { title, about } = KINDS[kind];
  return (
    <Section title={title} actions={<span className="small">{t("{count} finding|{count} findings", { count })}</span>}>
      <p className="intro">{about}</p>
      <Table
        label={title}
        rows={findings.filter((it) => it.kind === kind)}
        rowKey={(it) => it.id}
        empty={t("Choose “Show more” to load these findings.")}
        columns={[
          { head: kind === "unused_permissions" ? t("Role") : t("Who"), cell: (it) => <Holder {...it} /> },
          { head: t("What"), cell: (it) => <Content finding={it} describe={describe} /> },
          {
            head: t("Actions"),
            actions: true,
            cell: (it) => <Fix finding={it} name={findingName(it, describe)} days={days} />,
          },
        ]}
      />
    </Section>
  );
}

function Report({ first, findings, kind }: { first: FindingList; findings: Finding[]; kind?: Finding["kind"] }) {
  const limits = limitsOf(first);
  const found = first.counts.filter((it) => it.count > 0 && (!kind || it.kind === kind));
  return (
    <div className="findings">
      <Coverage coverage={first.coverage} />
      {limits.length > 0 && <Note icon="warn">{limits.join(" ")}</Note>}
      {first.leavers && <Leavers {...first.leavers} />}
      {found.length === 0 && !first.leavers && <p className="intro">{t("The search found nothing.")}</p>}
      {found.map((it) => (
        <OfKind key={it.kind} {...it} findings={findings} days={first.days} />
      ))}
    </div>
  );
}

export function Findings() {
  const [parameters, setAddress] = useAddress();
  const days = Number(parameters.days) || USUAL_DAYS;
  const kind = isKind(parameters.kind) ? parameters.kind : undefined;
  const query = usePages((cursor) => get("/findings", { query: { days, kind, cursor, limit: PAGE_SIZE } }));
  const counts = current(query)?.pages[0]?.counts;
  const kinds = Object.entries(KINDS).map(([key, { title }]) => {
    const count = counts?.find((it) => it.kind === key)?.count;
    return [key, count === undefined ? title : `${title} (${formatNumber(count)})`] as const;
  });
  return (
    <>
      <HistoryHeading title={t("Findings")} />
      <div className="filters">
        <SelectFilter
          label={t("Kind")}
          options={{ "": t("Everything"), ...Object.fromEntries(kinds) }}
          value={kind}
          onChange={(kind) => setAddress({ kind })}
        />
        <SelectFilter
          label={t("Unused for")}
          options={Object.fromEntries([...OFFERED_DAYS, days].map((it) => [it, daysText(it)]))}
          value={String(days)}
          onChange={(days) => setAddress({ days })}
        />
      </div>
      <Loaded query={query}>
        {({ pages }) =>
          pages[0] && <Report first={pages[0]} findings={pages.flatMap((page) => page.items)} kind={kind} />
        }
      </Loaded>
      <More query={query} />
    </>
  );
}
