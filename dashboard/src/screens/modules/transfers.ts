// Reads and writes the files of a module, whole or in parts.

import { read, type Receipt, send } from "../../api/client";
import type { ApiRequest } from "../../api/requests";

/** The largest body that the server takes. */
export const BODY_BYTES_MAX = 1024 * 1024;
const DOWNLOAD_PART_BYTES = 4 * 1024 * 1024;

export const readFile = (request: ApiRequest) => read({ ...request, isFile: true }) as Promise<Blob>;

export async function readInParts(request: ApiRequest): Promise<Blob> {
  const parts: Blob[] = [];
  for (let offset = 0; ; offset += DOWNLOAD_PART_BYTES) {
    const part = await readFile({ ...request, query: { offset, length: DOWNLOAD_PART_BYTES } });
    parts.push(part);
    if (part.size !== DOWNLOAD_PART_BYTES) return new Blob(parts);
  }
}

export const writeFile = (request: ApiRequest, file: Blob) => send({ ...request, body: file });

export async function writeInParts(
  request: ApiRequest,
  file: Blob,
  { signal, onProgress }: { signal: AbortSignal; onProgress: (bytes: number) => void },
): Promise<Receipt<unknown>> {
  for (let offset = 0; ; offset += BODY_BYTES_MAX) {
    signal.throwIfAborted();
    const part = file.slice(offset, offset + BODY_BYTES_MAX);
    const receipt = await writeFile({ ...request, query: { offset, total: file.size } }, part);
    onProgress(offset + part.size);
    if (offset + part.size >= file.size) return receipt;
  }
}
