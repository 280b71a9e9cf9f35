// The user's name in the corner, with the ways to their settings and out.

import { useMutation } from "@tanstack/react-query";
import { send } from "../api/client";
import { remove } from "../api/requests";
import { Icon } from "../components/Icon";
import { userName } from "../components/names";
import { ErrorText } from "../components/states";
import { t } from "../i18n/texts";
import { usePath } from "./address";
import { useCaller } from "./caller";

/** Loading the page again leaves nothing of the session in memory. */
export function useSignOut() {
  return useMutation({
    mutationFn: () => send(remove("/session")),
    onSuccess: () => location.assign(location.pathname),
  });
}

export function AccountMenu() {
  const caller = useCaller();
  const path = usePath();
  const signOut = useSignOut();
  return (
    // The key closes it on another screen.
    <details key={path} className="me">
      <summary>
        <Icon name="user" />
        <span>
          <strong>{userName(caller.user)}</strong>
          {caller.administrator && t("Administrator")}
        </span>
      </summary>
      <div>
        <a href="#/account">{t("Your account")}</a>
        <button className="btn" onClick={() => signOut.mutate()}>
          {t("Sign out")}
        </button>
        {signOut.error && (
          <p role="alert">
            <ErrorText error={signOut.error} />
          </p>
        )}
      </div>
    </details>
  );
}
