// The caller's own account, and how the dashboard looks in this browser.

import { useState } from "react";
import { put } from "../api/requests";
import { Change } from "../changes/Change";
import { Field } from "../components/form";
import { Heading, Option, Section } from "../components/layout";
import { userName } from "../components/names";
import { Failure } from "../components/states";
import { LANGUAGES, t } from "../i18n/texts";
import { useSignOut } from "../shell/AccountMenu";
import { useCaller } from "../shell/caller";
import { preferences } from "../shell/preferences";
import { OwnFactors } from "./factors/Factors";
import { Sessions } from "./people/Sessions";
import { SignIns } from "./people/SignIns";
import { Tokens } from "./people/Tokens";
import { NewPassword } from "./sign-in/Entry";

function AccountHeading({ title }: { title: string }) {
  const signOut = useSignOut();
  return (
    <>
      <Heading title={title}>
        <button className="btn" onClick={() => signOut.mutate()}>
          {t("Sign out")}
        </button>
      </Heading>
      {signOut.error && <Failure error={signOut.error} />}
    </>
  );
}

export function Account() {
  const { user, identity } = useCaller();
  return (
    <>
      <AccountHeading title={userName(user)} />
      <ul className="options">
        <Option title={t("Password")} about={t("You sign in as {username}.", { username: user.username ?? "" })}>
          <Change
            label={t("Change password")}
            title={t("Change your password")}
            about={t("Your other sessions end.")}
            done={t("Your password is changed")}
            preview="none"
            withoutReason
            required={["current", "new"]}
            fields={
              <>
                <Field name="current" type="password" autoComplete="current-password" label={t("Current password")} />
                <NewPassword name="new" />
              </>
            }
            request={(values) => put("/user/me/password", { body: { current: values.current, new: values.new } })}
          />
        </Option>
        {identity && <Option title={t("Identity at a provider")} about={`${identity.issuer}, ${identity.subject}`} />}
      </ul>
      <OwnFactors />
      <Sessions />
      <Tokens />
      <Appearance />
      <Section title={t("Your sign-ins")}>
        <SignIns of="me" />
      </Section>
    </>
  );
}

function Preference({
  name,
  label,
  options,
}: {
  name: Parameters<typeof preferences.get>[0];
  label: string;
  options: Record<string, string>;
}) {
  const [value, setValue] = useState(preferences.get(name));
  const choose = (chosen: string) => {
    setValue(chosen);
    preferences.set(name, chosen);
    // Texts are translated once, when the page loads.
    if (name === "language") location.reload();
  };
  return (
    <label>
      <span className="label">{label}</span>
      <select className="in" value={value} onChange={(event) => choose(event.target.value)}>
        {Object.entries(options).map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

function Appearance() {
  return (
    <Section title={t("Appearance")}>
      <div className="filters">
        <Preference
          name="theme"
          label={t("Theme")}
          options={{ "": t("As the system"), light: t("Light"), dark: t("Dark") }}
        />
        <Preference name="density" label={t("Tables")} options={{ "": t("With details"), compact: t("Compact") }} />
        <Preference name="language" label={t("Language")} options={{ "": t("As the browser"), ...LANGUAGES }} />
      </div>
      <p className="hint">
        {t("This browser remembers these choices. The server's own options are in its configuration file.")}
      </p>
      <p className="hint">
        <a href="assets/licenses.txt">{t("Licenses of the dashboard's libraries")}</a>
      </p>
    </Section>
  );
}
