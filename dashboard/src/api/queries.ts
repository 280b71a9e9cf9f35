// The cache of responses. A response is shown at once from the cache, and read again after any change of the policy.

import {
  keepPreviousData,
  QueryCache,
  QueryClient,
  skipToken,
  useInfiniteQuery,
  useQuery,
} from "@tanstack/react-query";
import { problemOf, read } from "./client";
import { type ApiRequest, get } from "./requests";

export const ME = get("/user/me");

export const cache = new QueryClient({
  queryCache: new QueryCache({
    onError(error, query) {
      // The session has ended, or the permissions are not what the page believed.
      const isAboutMe = (query.queryKey[0] as ApiRequest | undefined)?.path === ME.path;
      if (!isAboutMe && [401, 403].includes(problemOf(error)?.status ?? 0)) {
        void cache.invalidateQueries({ queryKey: [ME] }, { cancelRefetch: false });
      }
    },
  }),
  defaultOptions: {
    queries: {
      // Grants begin and expire without an event.
      staleTime: 30_000,
      // The server may be on this machine, or in a network without internet.
      networkMode: "always",
      retry: (failures, error) => failures < 2 && problemOf(error)?.status === 503,
    },
    mutations: { networkMode: "always" },
  },
});

/** Reads everything that is on the screen again. */
export function refresh(): Promise<void> {
  return cache.invalidateQueries();
}

export function queryOf<Response>(request: ApiRequest<Response>) {
  return { queryKey: [request], queryFn: ({ signal }: { signal: AbortSignal }) => read(request, signal) };
}

interface ReadOptions<Response> {
  /** Keeps the last response on the screen until the next is there. Only for what can't be mistaken for that. */
  keepPrevious?: boolean;
  /** For what changes without an event: the milliseconds until it is read again. */
  every?: number | ((response: Response | undefined) => number);
}

/** Reads a response. Without a request, nothing is read. */
export function useRead<Response>(
  request: ApiRequest<Response> | false | undefined,
  { keepPrevious, every }: ReadOptions<Response> = {},
) {
  return useQuery<Response>({
    ...(request ? queryOf(request) : { queryKey: ["nothing"], queryFn: skipToken }),
    placeholderData: keepPrevious && request ? keepPreviousData : undefined,
    refetchInterval: (query) => (isUserAway() ? false : typeof every === "function" ? every(query.state.data) : every),
  });
}

/** Reads a list page by page. `request` gets the cursor of each. */
export function usePages<Page extends { next?: string | null }>(
  request: (cursor: string | undefined) => ApiRequest<Page>,
  { keepPrevious = false, enabled = true } = {},
) {
  return useInfiniteQuery({
    queryKey: [request(undefined), "pages"],
    queryFn: ({ pageParam, signal }) => read(request(pageParam), signal),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (page) => page.next ?? undefined,
    placeholderData: keepPrevious ? keepPreviousData : undefined,
    enabled,
  });
}

/** Reads all pages of a list that is known to be short, and that a screen needs whole. */
export function useAll<Item>(
  request: (cursor: string | undefined) => ApiRequest<{ items: Item[]; next?: string | null }>,
  enabled = true,
) {
  return useQuery({
    queryKey: [request(undefined), "all"],
    enabled,
    async queryFn({ signal }) {
      const items: Item[] = [];
      let cursor: string | undefined;
      do {
        const page = await read(request(cursor), signal);
        items.push(...page.items);
        cursor = page.next ?? undefined;
      } while (cursor);
      return items;
    },
  });
}

/** Reads a report once for each visit. A report is costly and states its moment, so events don't make it load again. */
export function useReport<Report>(key: unknown[], readAll: ((signal: AbortSignal) => Promise<Report>) | undefined) {
  return useQuery<Report>({
    queryKey: key,
    queryFn: readAll ? ({ signal }) => readAll(signal) : skipToken,
    staleTime: (query) => (query.state.data === undefined ? 0 : "static"),
    gcTime: 0,
  });
}

const AWAY_MILLISECONDS = 15 * 60_000;
let lastInput = Date.now();

const isIdle = () => Date.now() - lastInput > AWAY_MILLISECONDS;

/**
 * An unattended page stops asking, because each request would keep its session from ending. So does one that waits
 * behind the sign-in.
 */
export function isUserAway(): boolean {
  return isIdle() || problemOf(cache.getQueryState([ME])?.error)?.status === 401;
}

for (const type of ["pointermove", "pointerdown", "keydown"]) {
  addEventListener(type, () => {
    if (isIdle()) void refresh();
    lastInput = Date.now();
  });
}
