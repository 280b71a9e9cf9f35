// Shows the dashboard to a signed-in user, and the way in to all others. The address stays, so they continue there.

import { type ReactNode, useEffect, useState } from "react";
import { problemOf } from "../api/client";
import { cache, ME, refresh, useRead } from "../api/queries";
import { cancelProof } from "../api/stepUp";
import { dialog, notice } from "../changes/feedback";
import { userName } from "../components/names";
import { Failure, Loading } from "../components/states";
import { Entry } from "../screens/sign-in/Entry";
import { FirstFactor, FirstRecoveryCodes } from "../screens/sign-in/FirstFactor";
import { GATEWAY_PATH, OpenApplication } from "../screens/sign-in/OpenApplication";
import { ChoosePassword, SignIn } from "../screens/sign-in/SignIn";
import { Terminal, TERMINAL_PATH } from "../screens/sign-in/Terminal";
import { usePath } from "./address";
import { CallerContext } from "./caller";
import { leaveGuard } from "./history";
import { Shell } from "./Shell";
import { SignInCover } from "./SignInCover";
import { PROVED_PATH, ProvedAtProvider, StepUp } from "./StepUp";

/** Longer delays overflow the timers of browsers. */
const TIMER_MILLISECONDS_MAX = 2 ** 31 - 1;

export function Session({ children }: { children: ReactNode }) {
  const me = useRead(ME);
  const path = usePath();
  const [oneTimePassword, setOneTimePassword] = useState<string>();
  // They outlast the form that added the factor, which goes as soon as the server no longer demands one.
  const [recoveryCodes, setRecoveryCodes] = useState<string[]>();
  // The error is gone while the request is repeated, and the form must keep what was typed.
  const [isSignedOut, setSignedOut] = useState(false);
  const isRefused = problemOf(me.error)?.status === 401;
  const isEnrolling = recoveryCodes !== undefined || me.data?.must_add_factor === true;
  // The user whose page is shown, or waits with unsaved work behind the sign-in.
  const [user, setUser] = useState<string>();
  if (isRefused ? !isSignedOut : isSignedOut && me.isSuccess) {
    setSignedOut(isRefused);
    setRecoveryCodes(undefined);
    if (isRefused && !leaveGuard.get() && !dialog.get()) setUser(undefined);
  } else if (user === undefined && !isSignedOut && !oneTimePassword && !isEnrolling && me.data)
    setUser(me.data.user.id);
  const isAnotherUser = user !== undefined && me.data?.user.id !== user;
  const validUntil = me.data?.valid_until;

  // Loading the dashboard again drops every edit and response of the user before.
  useEffect(() => {
    if (isAnotherUser && !oneTimePassword) location.reload();
  }, [isAnotherUser, oneTimePassword]);

  // Nothing that one user saw is left for the next one.
  useEffect(() => {
    if (user === undefined) return;
    return () => {
      cache.removeQueries({ type: "inactive" });
      dialog.set(undefined);
      notice.set(undefined);
    };
  }, [user]);

  // A request that waits for a proof must not be sent in the session of the next user.
  useEffect(() => {
    if (isSignedOut) cancelProof();
  }, [isSignedOut]);

  // The caller's permissions change without an event when one of their grants begins or ends.
  useEffect(() => {
    if (!validUntil) return;
    const timer = setTimeout(
      () => void refresh(),
      Math.min(Date.parse(validUntil) - Date.now() + 500, TIMER_MILLISECONDS_MAX),
    );
    return () => clearTimeout(timer);
  }, [validUntil]);

  const keepsEditsOf = user && me.data && (me.data.user.username ?? userName(me.data.user));
  const enrolment = recoveryCodes ? (
    <FirstRecoveryCodes codes={recoveryCodes} onDone={() => setRecoveryCodes(undefined)} />
  ) : (
    <FirstFactor onRecoveryCodes={setRecoveryCodes} />
  );
  const entry = oneTimePassword ? (
    <ChoosePassword current={oneTimePassword} onDone={() => setOneTimePassword(undefined)} />
  ) : isSignedOut ? (
    <SignIn hasEnded={me.data !== undefined} keepsEditsOf={keepsEditsOf} onOneTimePassword={setOneTimePassword} />
  ) : (
    isEnrolling && enrolment
  );
  if (isAnotherUser) return entry || <Loading />;
  if (path === PROVED_PATH) return <ProvedAtProvider />;
  const stepUp = me.data && <StepUp user={me.data.user.id} />;
  if (entry && user === undefined)
    return (
      <>
        {entry}
        {stepUp}
      </>
    );
  if (!me.data)
    return me.error ? (
      <Entry title="Charter">
        <Failure error={me.error} />
      </Entry>
    ) : (
      <Loading />
    );
  if (path === GATEWAY_PATH) return <OpenApplication />;
  if (path === TERMINAL_PATH)
    return (
      <>
        <Terminal user={userName(me.data.user)} />
        {stepUp}
      </>
    );
  return (
    <CallerContext value={me.data}>
      <Shell key={user}>{children}</Shell>
      {entry && <SignInCover>{entry}</SignInCover>}
      {stepUp}
    </CallerContext>
  );
}
