// Gives each English text a short id, by which the built file of German texts finds its translation. That file would
// otherwise repeat every English text, and a German browser has to load it before the first page.

/** Returns the text's FNV-1a hash. The build fails if two texts have the same hash. */
export function textId(text: string): string {
  let hash = 0x811c9dc5;
  for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193);
  return (hash >>> 0).toString(36);
}
