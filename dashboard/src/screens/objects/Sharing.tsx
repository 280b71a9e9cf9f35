// Who has grants on an object and around it, and the permissions of one of them.

import { objectReference, pathOf, scopeReference, subjectReference } from "../../api/references";
import { useAll, usePages } from "../../api/queries";
import { get } from "../../api/requests";
import type { CharterObject, Grant } from "../../api/types";
import { usePermissions } from "../../components/catalog";
import { useRecipients } from "../../components/choices";
import { EligibleAccess } from "../../components/eligibilities";
import { Grants } from "../../components/grants";
import { DenyMark } from "../../components/grantWords";
import { Icon } from "../../components/Icon";
import { Section } from "../../components/layout";
import { grantContent, scopeName, subjectName } from "../../components/names";
import { Picker } from "../../components/Picker";
import { Loaded, More } from "../../components/states";
import { t } from "../../i18n/texts";
import { address, Link, useAddress, useMoment } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { SubjectPermissions } from "./SubjectPermissions";

interface SubjectsProps {
  title: string;
  grants: Grant[];
  object: CharterObject;
  selected?: string;
}

function Subjects({ title, grants, object, selected }: SubjectsProps) {
  const { describe } = usePermissions(object);
  const subjects = new Map(grants.map((grant) => [subjectReference(grant.subject), grant.subject]));
  const grantsOf = (subject: string) => grants.filter((grant) => subjectReference(grant.subject) === subject);
  const content = (grant: Grant) => (grant.owner_grant ? t("owner") : grantContent(grant, describe));
  return (
    <div>
      <h2>{title}</h2>
      <ul>
        {[...subjects].map(([subject, named]) => (
          <li key={subject}>
            <Link
              className="subject"
              to={address("", { subject })}
              aria-current={subject === selected ? "true" : undefined}
            >
              <Icon name={named.user ? "user" : "group"} />
              <span>{subjectName(named)}</span>
              {grantsOf(subject).map((grant) => (
                <small key={grant.id} title={content(grant)}>
                  <DenyMark grant={grant} />
                  {grant.active ? content(grant) : `${t("not active now")}: ${content(grant)}`}
                </small>
              ))}
            </Link>
          </li>
        ))}
      </ul>
    </div>
  );
}

export function Sharing({ object }: { object: CharterObject }) {
  const caller = useCaller();
  const as_of = useMoment();
  const [{ subject }, setAddress] = useAddress();
  const scope = objectReference(object);
  const access = usePages((cursor) =>
    get("/objects/{type}/{id}/access", { path: pathOf(object), query: { as_of, cursor } }),
  );
  const own = useAll(
    (cursor) => get("/grants", { query: { scope, subject, as_of, cursor, limit: 500 } }),
    subject !== undefined,
  );
  const useChoices = (text: string) => useRecipients(text, object);
  return (
    <Loaded query={access}>
      {({ pages }) => {
        const byScope = new Map<string, Grant[]>();
        for (const grant of pages.flatMap((page) => [...page.own, ...page.inherited])) {
          byScope.set(scopeReference(grant.scope), [...(byScope.get(scopeReference(grant.scope)) ?? []), grant]);
        }
        const hidden = pages[0]?.hidden_grants ?? 0;
        return (
          <div className="share">
            <nav className="subjects" aria-label={t("Who is allowed or denied")}>
              {!as_of && caller.can("core.grant.manage", object) && (
                <Picker
                  inline
                  label={t("Add a person or group")}
                  placeholder={t("Add a person or group")}
                  useChoices={useChoices}
                  value={undefined}
                  onChange={(choice) => choice && setAddress({ subject: choice.id }, { replace: false })}
                />
              )}
              <div>
                <ul>
                  <li>
                    <Link to="" aria-current={subject ? undefined : "true"}>
                      {t("All grants here")}
                    </Link>
                  </li>
                </ul>
              </div>
              {[...byScope].map(([reference, grants]) => (
                <Subjects
                  key={reference}
                  title={
                    reference === scope || !grants[0]
                      ? t("Set here")
                      : t("From {scope}", { scope: scopeName(grants[0].scope) })
                  }
                  grants={grants}
                  object={object}
                  selected={subject}
                />
              ))}
              {hidden > 0 && (
                <p className="hint">
                  {t(
                    "{count} more grant applies from a scope that you may not see.|{count} more grants apply from scopes that you may not see.",
                    { count: hidden },
                  )}
                </p>
              )}
              <More query={access} />
            </nav>
            <div>
              <Section
                title={
                  subject
                    ? t("Their grants on {object}", { object: object.name })
                    : t("Grants on {object}", { object: object.name })
                }
              >
                <Grants
                  key={subject}
                  filter={{ scope, subject }}
                  object={object}
                  empty={t("There is no grant here yet.")}
                />
              </Section>
              {subject && (
                <Loaded query={own}>
                  {(grants) => <SubjectPermissions key={subject} object={object} subject={subject} own={grants} />}
                </Loaded>
              )}
              {!subject && <EligibleAccess access={pages[0]?.eligibilities} />}
              {!subject && (
                <p className="hint">{t("Choose a person or group to see each permission, and where it comes from.")}</p>
              )}
            </div>
          </div>
        );
      }}
    </Loaded>
  );
}
