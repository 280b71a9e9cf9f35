// An object with the folders around it.

import { useQuery } from "@tanstack/react-query";
import { pathOf } from "../../api/references";
import { problemOf, read } from "../../api/client";
import { get } from "../../api/requests";
import type { CharterObject } from "../../api/types";
import { useMoment, useSegments } from "../../shell/address";

/** Reads the object of the address, then the folders around it that the caller may read, nearest first. */
export function useObjectPath() {
  const { type = "", id = "" } = useSegments();
  const as_of = useMoment();
  const request = (object: { type: string; id: string }) =>
    get("/objects/{type}/{id}", { path: pathOf(object), query: { as_of } });
  return useQuery({
    queryKey: [request({ type, id }), "path"],
    enabled: type !== "",
    async queryFn({ signal }) {
      const path: [CharterObject, ...CharterObject[]] = [await read(request({ type, id }), signal)];
      for (
        let parent = path[0].parent;
        parent && !path.some((it) => it.id === parent?.id);
        parent = path.at(-1)?.parent
      ) {
        try {
          path.push(await read(request(parent), signal));
        } catch (error) {
          // A caller can know of a folder and still not read it.
          if (problemOf(error)?.status !== 403) throw error;
          break;
        }
      }
      return path;
    },
  });
}
