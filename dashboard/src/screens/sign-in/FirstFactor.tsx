// What a user sees in place of the dashboard while the installation requires a factor that they lack.

import { useState } from "react";
import { refresh, useRead } from "../../api/queries";
import { get } from "../../api/requests";
import { ShownOnce } from "../../changes/Dialog";
import { Failure, Loaded } from "../../components/states";
import { t } from "../../i18n/texts";
import { useSignOut } from "../../shell/AccountMenu";
import { AddFactor, addTitle, type NewKind, recoverySecret } from "../factors/AddFactor";
import { Entry } from "./Entry";

export function FirstFactor({ onRecoveryCodes }: { onRecoveryCodes: (codes: string[] | undefined) => void }) {
  const factors = useRead(get("/user/me/factors"));
  const [kind, setKind] = useState<NewKind>();
  const signOut = useSignOut();
  if (kind) {
    return (
      <Entry title={addTitle(kind)}>
        <AddFactor
          kind={kind}
          back={
            <button className="btn btn--bare" type="button" onClick={() => setKind(undefined)}>
              {t("Choose another factor")}
            </button>
          }
          onAdded={({ response }) => {
            onRecoveryCodes(response.recovery_codes ?? undefined);
            void refresh();
          }}
        />
      </Entry>
    );
  }
  return (
    <Entry title={t("Add a second factor")} intro={t("This installation requires a second factor for your account.")}>
      <Loaded query={factors}>
        {({ passkeys_available }) =>
          (passkeys_available ? (["passkey", "code"] as const) : (["code"] as const)).map((it, index) => (
            <button
              key={it}
              className={index === 0 ? "btn btn--main" : "btn"}
              autoFocus={index === 0}
              onClick={() => setKind(it)}
            >
              {addTitle(it)}
            </button>
          ))
        }
      </Loaded>
      <button className="btn btn--bare" onClick={() => signOut.mutate()}>
        {t("Sign out")}
      </button>
      {signOut.error && <Failure error={signOut.error} />}
    </Entry>
  );
}

export function FirstRecoveryCodes({ codes, onDone }: { codes: string[]; onDone: () => void }) {
  return (
    <Entry title={t("Your recovery codes")}>
      <ShownOnce {...recoverySecret(codes)} onDone={() => void refresh().then(onDone)} />
    </Entry>
  );
}
