// Shows the dashboard to a signed-in user, and the way in to all others. The address stays, so they continue there.

import { type ReactNode, useEffect, useState } from "react";
import { problemOf } from "../api/client";
import { cache, ME, refresh, useRead } from "../api/queries";
import { dialog, notice } from "../changes/feedback";
import { Failure, Loading } from "../components/states";
import { Entry } from "../screens/sign-in/Entry";
import { GATEWAY_PATH, OpenApplication } from "../screens/sign-in/OpenApplication";
import { ChoosePassword, SignIn } from "../screens/sign-in/SignIn";
import { usePath } from "./address";
import { CallerContext } from "./caller";
import { Shell } from "./Shell";

/** Longer delays overflow the timers of browsers. */
const TIMER_MILLISECONDS_MAX = 2 ** 31 - 1;

export function Session({ children }: { children: ReactNode }) {
  const me = useRead(ME);
  const path = usePath();
  const [oneTimePassword, setOneTimePassword] = useState<string>();
  // The error is gone while the request is repeated, and the form must keep what was typed.
  const [isSignedOut, setSignedOut] = useState(false);
  const isRefused = problemOf(me.error)?.status === 401;
  if (isRefused ? !isSignedOut : isSignedOut && me.isSuccess) setSignedOut(isRefused);
  const [user, validUntil] = [isSignedOut ? undefined : me.data?.user.id, me.data?.valid_until];

  // Nothing that one user saw is left for the next one.
  useEffect(() => {
    if (user === undefined) return;
    return () => {
      cache.removeQueries({ type: "inactive" });
      dialog.set(undefined);
      notice.set(undefined);
    };
  }, [user]);

  // The caller's permissions change without an event when one of their grants begins or ends.
  useEffect(() => {
    if (!validUntil) return;
    const timer = setTimeout(
      () => void refresh(),
      Math.min(Date.parse(validUntil) - Date.now() + 500, TIMER_MILLISECONDS_MAX),
    );
    return () => clearTimeout(timer);
  }, [validUntil]);

  if (oneTimePassword) return <ChoosePassword current={oneTimePassword} onDone={() => setOneTimePassword(undefined)} />;
  if (isSignedOut) return <SignIn hasEnded={me.data !== undefined} onOneTimePassword={setOneTimePassword} />;
  if (!me.data)
    return me.error ? (
      <Entry title="Charter">
        <Failure error={me.error} />
      </Entry>
    ) : (
      <Loading />
    );
  if (path === GATEWAY_PATH) return <OpenApplication />;
  return (
    <CallerContext value={me.data}>
      <Shell key={user}>{children}</Shell>
    </CallerContext>
  );
}
