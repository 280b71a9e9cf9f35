// Which files can be edited as text.

/** Returns the text of a file, unless a field for text would change bytes that the user leaves alone. */
export function editableText(bytes: ArrayBuffer): { text: string; lineEnd: string } | undefined {
  const raw = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  const lineEnd = raw.includes("\r\n") ? "\r\n" : "\n";
  const text = raw.replaceAll("\r\n", "\n");
  const isPlain = !/[\0\r\uFFFD]/.test(text) && text.replaceAll("\n", lineEnd) === raw;
  return isPlain ? { text, lineEnd } : undefined;
}
