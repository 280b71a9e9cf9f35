// Turns the paths of a description into requests. Nothing that a module says leads out of its own API.

import { type ApiRequest, encodeSegment } from "../../api/requests";

export interface Target {
  /** What `{object}` and `{row}` stand for. */
  object?: string;
  row?: string;
  /** Further segments, such as the folders of a file. */
  below?: string[];
}

export function moduleRequest<Response = unknown>(
  method: string,
  module: string,
  path: string,
  { object = "", row = "", below = [] }: Target = {},
): ApiRequest<Response> {
  const fill = (segment: string) => (segment === "{object}" ? object : segment === "{row}" ? row : segment);
  // A proxy may decode a slash, and then resolve the dots around it. So no segment keeps one.
  const segments = [module, "api", ...path.split("/").map(fill), ...below].flatMap((segment) => segment.split("/"));
  return { method, path: `/api/v1/modules/${segments.map(encodeSegment).join("/")}` };
}
