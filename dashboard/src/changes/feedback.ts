// What is above the page: the open dialog, and the notice about the last change. Both outlast the button that caused
// them, which a live update may remove.

import { type ReactNode, useSyncExternalStore } from "react";
import type { Receipt } from "../api/client";
import type { ApiRequest } from "../api/requests";
import { store } from "../shell/store";

export interface Notice {
  message: string;
  /** What the change was about, for callers who may not read it in the history. */
  subject?: string;
  /** Whether the message says all, so that the sentence of the history would only repeat it. */
  isWhole?: boolean;
  receipt: Receipt<unknown>;
  /** The change that leads back, for callers who may not use the log's undo. */
  inverse?: ApiRequest;
}

export const dialog = store<ReactNode>();
export const notice = store<Notice>();

export const useDialog = () => useSyncExternalStore(dialog.subscribe, dialog.get);
export const useNotice = () => useSyncExternalStore(notice.subscribe, notice.get);
