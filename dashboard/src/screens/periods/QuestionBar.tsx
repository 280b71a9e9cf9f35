// The question of the screen, as a sentence of pickers. All of it is in the address.

import type { ReactNode } from "react";
import { namesContainer } from "../../api/containers";
import { PermissionFilter, TimeFilter, UserFilter } from "../../components/filters";
import { useNow } from "../../components/hooks";
import { Icon } from "../../components/Icon";
import { t } from "../../i18n/texts";
import { useAddress } from "../../shell/address";
import { useCaller } from "../../shell/caller";
import { PastObjectFilter } from "../history/PastObjectFilter";
import { namedSpan, OWN_SPAN, spanBetween, spanOptions } from "../history/span";
import { useReadPermission } from "./readPermission";
import { PRIVILEGED, type Question } from "./report";

const USUAL_SPAN = "30d";

export function useQuestion() {
  const [{ start, user, object, from, to, ...chosen }] = useAddress();
  const now = useNow(60_000);
  const isOfUser = start === "person" || !!user;
  const readPermission = useReadPermission(isOfUser ? undefined : object);
  const permission = chosen.permission ?? readPermission;
  const during = from || to ? OWN_SPAN : (chosen.during ?? USUAL_SPAN);
  const span = namedSpan(during, now) ?? spanBetween(from, to);
  const types = useCaller().object_types;
  const contents = namesContainer(object, types) ? "true" : undefined;
  const isComplete = isOfUser ? !!user : permission === PRIVILEGED || (!!object && !!permission);
  const question: Question | undefined =
    isComplete && span.from
      ? { user, object, permission, contents, from: span.from, to: span.before ?? span.to }
      : undefined;
  return {
    question,
    isOfUser,
    permission,
    during,
    span,
    spans: { ...spanOptions(now), ...(during === OWN_SPAN ? {} : { [during]: span.name }) },
  };
}

interface ChooseProps {
  label: string;
  value: string;
  options: Record<string, string>;
  onChange: (value: string) => void;
}

/** A short list that looks like the pickers beside it. */
function Choose({ label, value, options, onChange }: ChooseProps) {
  return (
    <span className="timeline-choice">
      <select className="in" aria-label={label} value={value} onChange={({ target }) => onChange(target.value)}>
        {Object.entries(options).map(([option, name]) => (
          <option key={option} value={option}>
            {name}
          </option>
        ))}
      </select>
      <Icon name="down" />
    </span>
  );
}

function PermissionAndObject() {
  const [{ object }, setAddress] = useAddress();
  const { isOfUser, permission } = useQuestion();
  return (
    <>
      <PermissionFilter
        inline
        withWildcards
        onlyOnObjects={object?.includes(":")}
        label={t("Permission")}
        placeholder={isOfUser ? t("any permission") : t("a permission")}
        value={permission}
        onChange={(permission) => setAddress({ permission, bar: undefined })}
      />
      <span>{t("on")}</span>
      <PastObjectFilter
        inline
        withPlatform
        label={t("Object")}
        placeholder={isOfUser ? t("any object") : t("an object")}
        value={object}
        onChange={(object) => setAddress({ object, bar: undefined })}
      />
    </>
  );
}

export function QuestionBar({ children }: { children: ReactNode }) {
  const [{ user }, setAddress] = useAddress();
  const { isOfUser, permission, during, span, spans } = useQuestion();
  const change: typeof setAddress = (changes) => setAddress({ ...changes, bar: undefined });
  const isOfPrivileged = permission === PRIVILEGED;
  const setStart = (start: string) =>
    change({ start, user: undefined, object: undefined, permission: start === PRIVILEGED ? start : undefined });
  const setSpan = (during: string) =>
    change(
      during === OWN_SPAN ? { during, from: span.from, to: span.before } : { during, from: undefined, to: undefined },
    );
  return (
    <>
      <div className="question timeline-question screen-only">
        <Choose
          label={t("Question")}
          value={isOfUser ? "person" : isOfPrivileged ? PRIVILEGED : ""}
          options={{ "": t("Who had"), person: t("The access of"), [PRIVILEGED]: t("Who was privileged") }}
          onChange={setStart}
        />
        {isOfUser && (
          <UserFilter
            inline
            label={t("Person")}
            placeholder={t("a person")}
            value={user}
            onChange={(user) => change({ user, start: "person" })}
          />
        )}
        {!isOfPrivileged && <PermissionAndObject />}
        <Choose label={t("Period")} value={during} options={spans} onChange={setSpan} />
        <div className="actions">{children}</div>
      </div>
      {during === OWN_SPAN && (
        <div className="filters screen-only">
          <TimeFilter label={t("Since")} value={span.from} onChange={(from) => change({ during, from })} />
          <TimeFilter label={t("Until")} value={span.to} onChange={(to) => change({ during, to })} />
        </div>
      )}
    </>
  );
}
