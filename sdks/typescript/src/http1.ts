// From Node.js 26 on, `fetch` prefers HTTP/2. A timeout then ends only its request, and every retry gets the same dead
// connection. `fetch` has no option against that, but its dispatcher takes one for each request.

interface Dispatcher {
  dispatch: (options: object, handler: unknown) => boolean;
}

/** The first version of undici, the library behind the `fetch` of Node.js, that prefers HTTP/2. */
const UNDICI_WITH_HTTP2 = 8;
/** Where those versions keep the dispatcher that an application sets with `setGlobalDispatcher`. */
const GLOBAL_DISPATCHER = Symbol.for("undici.globalDispatcher.2");

interface Runtime {
  process?: { versions?: { undici?: string } };
  [GLOBAL_DISPATCHER]?: Dispatcher;
}

/** Sends a request as the global `fetch` does, but with HTTP/1.1. */
export const fetchWithHttp1: typeof fetch = (url, request) => {
  const runtime = globalThis as Runtime;
  const prefersHttp2 = Number.parseInt(runtime.process?.versions?.undici ?? "0") >= UNDICI_WITH_HTTP2;
  const usual = runtime[GLOBAL_DISPATCHER];
  if (!prefersHttp2 || usual === undefined) return fetch(url, request);
  const dispatcher: Dispatcher = {
    dispatch: (options, handler) => usual.dispatch({ ...options, allowH2: false }, handler),
  };
  // The types ask for a whole dispatcher, of which `fetch` calls only this method.
  const options: object = { dispatcher };
  return fetch(url, { ...request, ...options });
};
