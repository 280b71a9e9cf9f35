// What surrounds each screen: the check of its permission, and what is shown if it fails.

import { Component, type ReactNode } from "react";
import { Heading } from "../components/layout";
import { Failure, NoPermission, Note } from "../components/states";
import { t } from "../i18n/texts";
import { Link, useMoment } from "./address";
import { useCaller } from "./caller";

export interface Needs {
  permission?: string;
  /** Whether the screen shows what is not in the log, or not in the policy, and so has no past. */
  presentOnly?: boolean;
}

export function Gate({ permission, presentOnly, children }: Needs & { children: ReactNode }) {
  const caller = useCaller();
  const isPast = useMoment() !== undefined;
  if (isPast && presentOnly) {
    return (
      <>
        <Heading title={t("This page shows only the present")} />
        <Note icon="clock">
          <Link to="/history">{t("The history has what happened until that moment.")}</Link>
        </Note>
      </>
    );
  }
  if (permission === undefined || caller.canRead(permission)) return children;
  return (
    <>
      <Heading title={t("No permission")} />
      <NoPermission missing={[isPast ? "core.audit.read" : permission]} />
    </>
  );
}

/** Keeps a fault of one screen from taking the navigation with it. */
export class Boundary extends Component<{ children: ReactNode }, { error?: unknown }> {
  override state: { error?: unknown } = {};
  static getDerivedStateFromError = (error: unknown) => ({ error });

  override render() {
    if (!this.state.error) return this.props.children;
    return (
      <>
        <Heading title={t("This page failed")} />
        <Failure error={this.state.error} />
      </>
    );
  }
}
