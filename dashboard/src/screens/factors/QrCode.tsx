// A QR code, drawn in the page: its text is a secret, and the page may load no picture from `data:`.

import { useQuery } from "@tanstack/react-query";
import { Loading, Note } from "../../components/states";
import { t } from "../../i18n/texts";

/** Scanners need this many empty squares around the code. */
const MARGIN = 4;

export function QrCode({ text, label }: { text: string; label: string }) {
  const library = useQuery({
    queryKey: ["qr"],
    queryFn: async () => (await import("./qr")).encode,
    staleTime: "static",
  });
  const encode = library.data;
  if (!encode) return library.error ? <Note icon="warn">{t("The QR code could not be loaded.")}</Note> : <Loading />;
  const { size, data } = encode(text, { ecc: "M", border: MARGIN });
  const squares = data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : "")));
  return (
    <svg className="qr" role="img" aria-label={label} viewBox={`0 0 ${size} ${size}`}>
      <path d={squares.join("")} />
    </svg>
  );
}
