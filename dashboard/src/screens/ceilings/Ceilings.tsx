// The list of ceilings, and the grants that they make useless.

import { usePages, useRead } from "../../api/queries";
import { get, remove } from "../../api/requests";
import { Change } from "../../changes/Change";
import { usePreview } from "../../changes/Consequences";
import { usePermissions } from "../../components/catalog";
import { Heading, PagedTable, Section, Table } from "../../components/layout";
import { userName } from "../../components/names";
import { Failure } from "../../components/states";
import { shortTime } from "../../i18n/format";
import { t } from "../../i18n/texts";
import { address, Link, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { OfKind } from "../findings/Findings";
import { MapTabs } from "../map/MapTabs";
import { type Ceiling, CEILINGS_PAGE, sentenceOf } from "./words";

/** Each count takes a preview, so a longer list has no counts. */
const COUNTED_CEILINGS_MAX = 10;

const removal = ({ id }: Ceiling) => remove("/ceilings/{id}", { path: { id } });

function TakesFrom({ ceiling }: { ceiling: Ceiling }) {
  const { result, isChecking } = usePreview(removal(ceiling));
  if (isChecking) return "…";
  return result?.summary.exact ? t("{count} user|{count} users", { count: result.summary.gaining }) : t("Not known");
}

function CappedGrants() {
  const kind = "capped_grant";
  const { data, error } = useRead(get("/findings", { query: { kind, days: 1, limit: 20 } }));
  const found = data?.counts.find((it) => it.kind === kind);
  if (error) return <Failure error={error} />;
  return (
    data &&
    found && (
      <>
        <OfKind {...found} findings={data.items} days={data.days} />
        {data.next && <Link to={address("/findings", { kind })}>{t("Show more")}</Link>}
      </>
    )
  );
}

function DenyOrCeiling() {
  const title = t("A deny, or a ceiling?");
  const rows = [
    {
      about: t("A nearer grant or an approval"),
      deny: t("The grant overrules the deny."),
      ceiling: t("The ceiling still applies."),
    },
    {
      about: t("The owner of a folder further in"),
      deny: t("The owner still has access there."),
      ceiling: t("The ceiling applies to the owner too."),
    },
    {
      about: t("Where inheritance is off"),
      deny: t("The deny does not apply there."),
      ceiling: t("The ceiling still applies."),
    },
    {
      about: t("Who sets it"),
      deny: t("Any user who can share sets a deny."),
      ceiling: t("Only an administrator sets a ceiling."),
    },
  ];
  return (
    <Section title={title}>
      <Table
        label={title}
        rows={rows}
        rowKey={(row) => row.about}
        empty={null}
        columns={[
          { head: t("Case"), cell: (row) => row.about },
          { head: t("A deny"), cell: (row) => row.deny },
          { head: t("A ceiling"), cell: (row) => row.ceiling },
        ]}
      />
    </Section>
  );
}

function Actions({ ceiling, sentence }: { ceiling: Ceiling; sentence: string }) {
  return (
    <>
      <Link className="btn" to={`${CEILINGS_PAGE}/${ceiling.id}`} aria-label={`${t("Edit")}: ${sentence}`}>
        {t("Edit")}
      </Link>
      <Change
        label={t("Remove")}
        of={sentence}
        title={t("Remove the ceiling")}
        about={sentence}
        done={t("The ceiling is removed.")}
        request={() => removal(ceiling)}
      />
    </>
  );
}

export function Ceilings() {
  const caller = useCaller();
  const as_of = useMoment();
  const { describe } = usePermissions();
  const query = usePages((cursor) => get("/ceilings", { query: { as_of, cursor } }));
  const listed = query.data?.pages[0]?.items.length ?? 0;
  const mayChange = !as_of && caller.administrator;
  return (
    <>
      <Heading title={t("Ceilings limit what anyone can be given")}>
        {mayChange && (
          <Link className="btn btn--main" to={`${CEILINGS_PAGE}/new`}>
            {t("New ceiling")}
          </Link>
        )}
      </Heading>
      <MapTabs />
      <PagedTable
        label={t("Ceilings")}
        query={query}
        rowKey={(ceiling) => ceiling.id}
        empty={t("There is no ceiling that you may see.")}
        columns={[
          {
            head: t("Ceiling"),
            cell: (it) => (
              <>
                {sentenceOf(it, describe)}
                <small className="key">{it.slug}</small>
              </>
            ),
          },
          mayChange &&
            listed <= COUNTED_CEILINGS_MAX && {
              head: t("Takes access from"),
              cell: (it) => <TakesFrom ceiling={it} />,
            },
          {
            head: t("Set by"),
            cell: ({ set_by, set_at }) => (
              <>
                {set_by && userName(set_by)}
                <small>{set_at && shortTime(set_at)}</small>
              </>
            ),
          },
          mayChange && {
            head: t("Actions"),
            actions: true,
            cell: (it) => <Actions ceiling={it} sentence={sentenceOf(it, describe)} />,
          },
        ]}
      />
      {listed > 0 && !as_of && caller.can("core.audit.read") && <CappedGrants />}
      <DenyOrCeiling />
    </>
  );
}
