// Asks for access to an object. The least that helps is offered first.

import { useRead } from "../../api/queries";
import { parseReference } from "../../api/references";
import { get, post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { ChangeDialog, DialogButton } from "../../changes/Change";
import { ChoiceField, chosenOf, type Described, permissionsText } from "../../components/ChoiceField";
import { TextField } from "../../components/form";
import { useNow } from "../../components/hooks";
import { LengthFields, secondsOf } from "../../components/lengths";
import { objectName, userName } from "../../components/names";
import { Failure, Loading, Note } from "../../components/states";
import { t } from "../../i18n/texts";
import { useGoTo } from "../../shell/address";
import { requestPage } from "./words";

type Options = Schema<"AccessRequestOptions">;

export interface Wanted {
  /** As `type:id`. */
  object: string;
  /** The key of the permission that is missing. */
  permission?: string;
  /** The id of the role that is offered first. */
  role?: string;
}

interface Offer extends Described {
  /** Whether the caller has all of it already. */
  isHeld?: boolean;
  content: { role: string } | { permissions: string[] };
}

export function useRequestOptions({ object, permission }: Wanted) {
  return useRead(get("/objects/{type}/{id}/request-options", { path: parseReference(object), query: { permission } }));
}

function offersOf(options: Options, { permission, role: preferred }: Wanted, held: string[]): Offer[] {
  const names = new Map(options.permissions.map((it) => [it.key, it.description]));
  const describe = (keys: string[]) => permissionsText(keys.map((key) => names.get(key) ?? key));
  // A permission is of little use on an object that one can't see.
  const keys = [permission, options.object && permission ? undefined : options.read_permission];
  const permissions = [...new Set(keys)].filter((key): key is string => key !== undefined && names.has(key));
  const least = { id: "least", name: t("Only this"), about: describe(permissions), content: { permissions } };
  const roles = options.roles.map(({ role, permissions }) => {
    const isHeld = role.id !== preferred && permissions.every((key) => held.includes(key));
    return {
      id: role.id,
      name: role.name,
      about: isHeld ? t("You have this already.") : describe(permissions),
      permissions: permissions.map((key) => names.get(key) ?? key),
      content: { role: role.id },
      isHeld,
    };
  });
  const addsSomething = permissions.length > 0 && (permission !== undefined || !options.object);
  const offers: Offer[] = addsSomething ? [least, ...roles] : roles;
  return offers.toSorted(
    (a, b) => Number(b.id === preferred) - Number(a.id === preferred) || Number(!!a.isHeld) - Number(!!b.isHeld),
  );
}

function aboutOf({ object, owner }: Options): string {
  if (!object)
    return t(
      "You can't see this object, or it does not exist. If it exists, those who can grant access get your request. You are told only if it is approved.",
    );
  return owner
    ? t("{name} owns it. They and others who can grant access get your request.", { name: userName(owner) })
    : t("Those who can grant access get your request.");
}

export function AskDialog(wanted: Wanted) {
  const goTo = useGoTo();
  const now = useNow();
  const { data: options, error } = useRequestOptions(wanted);
  const object = useRead(options?.object && get("/objects/{type}/{id}", { path: parseReference(wanted.object) }));
  const offers = options?.enabled && !object.isLoading ? offersOf(options, wanted, object.data?.permissions ?? []) : [];
  const place = options?.object ? objectName(options.object) : wanted.object;
  const missing = options?.enabled
    ? t("No role fits this kind of object. Ask for a single permission on its page.")
    : t("This installation takes no access requests. Ask an administrator.");
  return (
    <ChangeDialog
      title={options ? t("Ask for access to {object}", { object: place }) : t("Ask for access")}
      submit={t("Ask")}
      about={options && aboutOf(options)}
      done={t("The request is made. You will see the answer on Home.")}
      preview="none"
      withoutReason
      required={["reason"]}
      initial={{ length: String(4 * 3_600) }}
      fields={(values) => (
        <>
          {!options && (error ? <Failure error={error} /> : <Loading />)}
          {object.isLoading && <Loading />}
          {options && !object.isLoading && offers.length === 0 && <Note icon="warn">{missing}</Note>}
          {options?.more && <p className="small">{t("More roles fit than are listed.")}</p>}
          {offers.length > 0 && <ChoiceField name="role" label={t("Ask for")} choices={offers} />}
          <LengthFields values={values} start={now} startsLater />
          <TextField name="reason" label={t("Why you need it")} isNeeded={options?.needs_reason} />
        </>
      )}
      request={(values) => {
        const content = chosenOf(offers, values.role)?.content;
        const seconds = secondsOf(values, now);
        const body = { object: wanted.object, ...content, seconds, reason: values.reason };
        return content && post("/access-requests", { body });
      }}
      onDone={(request) => goTo(requestPage(request))}
    />
  );
}

export function AskForAccess(props: Wanted & { label?: string; of?: string; main?: boolean }) {
  const { label = t("Ask for access"), of, main, ...wanted } = props;
  return (
    <DialogButton label={label} of={of} main={main}>
      <AskDialog {...wanted} />
    </DialogButton>
  );
}
