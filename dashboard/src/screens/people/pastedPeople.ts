// Reads a pasted list of people: lines of names and addresses, the recipients of an e-mail, or rows of a spreadsheet.

export const PEOPLE_MAX = 500;

export interface PastedPerson {
  name?: string;
  email?: string;
  username?: string;
  /** Why they can't be invited as the list has them. */
  fault?: "columns" | "address" | "twice";
}

const ADDRESS = /^[^\s@<>,;]+@[^\s@<>,;]+$/;
/** The headings of columns, in lower case and without anything but letters. */
const HEADINGS = {
  name: /^(name|fullname|displayname|anzeigename|vollernname)$/,
  first: /^(firstname|givenname|vorname)$/,
  last: /^(lastname|surname|familyname|nachname)$/,
  email: /^(e?mail(address|adresse)?|address)$/,
  username: /^(username|user|login|benutzername)$/,
};

type Heading = keyof typeof HEADINGS;

/** Splits a line at a separator outside double quotes. */
function cellsOf(line: string, separator: string): string[] {
  const cells = [""];
  let isQuoted = false;
  for (const character of line) {
    if (character === '"') isQuoted = !isQuoted;
    if (character === separator && !isQuoted) cells.push("");
    else cells.push((cells.pop() ?? "") + character);
  }
  return cells.map(unquoted);
}

function unquoted(text: string): string {
  const trimmed = text.trim();
  return /^".*"$/s.test(trimmed) ? trimmed.slice(1, -1).replaceAll('""', '"').trim() : trimmed;
}

const separatorOf = (line: string) => ["\t", ";"].find((it) => cellsOf(line, it).length > 1) ?? ",";

function headingsOf(line: string): (Heading | undefined)[] | undefined {
  const all = Object.keys(HEADINGS) as Heading[];
  const headings = cellsOf(line, separatorOf(line)).map((cell) => {
    const letters = cell.toLowerCase().replace(/\P{L}/gu, "");
    return all.find((heading) => HEADINGS[heading].test(letters));
  });
  return !line.includes("@") && headings.some(Boolean) ? headings : undefined;
}

function person(name: string, address: string, username = ""): PastedPerson {
  const email = address.replace(/^mailto:/i, "");
  const fault = email && !ADDRESS.test(email) ? "address" : undefined;
  return { name: name || undefined, email: email || undefined, username: username || undefined, fault };
}

function underHeadings(cells: string[], headings: (Heading | undefined)[]): PastedPerson {
  const cell = (heading: Heading) => cells[headings.indexOf(heading)] ?? "";
  const name = cell("name") || `${cell("first")} ${cell("last")}`.trim();
  const found = person(name, cell("email"), cell("username"));
  return cells.slice(headings.length).some(Boolean) ? { ...found, fault: "columns" } : found;
}

/** Reads `Jo Doe <jo@example.org>; "Roe, Al" <al@example.org>, kim@example.org`. */
function recipientsOf(line: string): PastedPerson[] {
  return line.split(/(?<=>)/).flatMap((part) => {
    const [, before = part, address] = /^([^<]*)<([^>]*)>$/.exec(part) ?? [];
    const bare = /^[\s,;]*(?:[^\s@<>,;"]+@[^\s@<>,;"]+[\s]*[,;]?\s*)*/.exec(before)?.[0] ?? "";
    const name = unquoted(before.slice(bare.length));
    const isLastName = address !== undefined && !name && !/[,;]\s*$/.test(bare);
    const addresses = bare.split(/[\s,;]+/).filter(Boolean);
    const people = (isLastName ? addresses.slice(0, -1) : addresses).map((it) => person("", it));
    return address !== undefined || name ? [...people, person(name, address?.trim() ?? "")] : people;
  });
}

function withoutHeadings(line: string): PastedPerson[] {
  if (line.includes("<")) return recipientsOf(line);
  const cells = cellsOf(line, separatorOf(line)).filter(Boolean);
  const words = cells.flatMap((cell) => (cell.includes("@") ? cell.split(/\s+/) : cell));
  const addresses = words.filter((word) => word.includes("@"));
  const names = cells.map((cell) => cell.replace(/\S*@\S*/g, "").trim()).filter(Boolean);
  if (names.length === 0) return addresses.map((address) => person("", address));
  const found = person(names.join(" "), addresses[0] ?? "");
  // Two cells may be a first and a last name. What a third is, only a heading can say.
  const isClear = addresses.length === 1 ? names.length <= 2 : addresses.length === 0 && names.length === 1;
  return [isClear ? found : { ...found, fault: "columns" }];
}

export function readPeople(text: string): PastedPerson[] {
  const lines = text
    .normalize("NFC")
    .replace(/[\uFEFF\u200B]/g, "")
    .replace(/\u00A0/g, " ")
    .split(/\r\n|\r|\n/)
    .filter((line) => /[^\s,;"]/.test(line) && !/^sep=.$/i.test(line));
  const [first = "", ...rest] = lines;
  const headings = headingsOf(first);
  const people = headings
    ? rest.map((line) => underHeadings(cellsOf(line, separatorOf(first)), headings))
    : lines.flatMap(withoutHeadings);
  const seen = new Set<string>();
  return people.map((it) => {
    const key = (it.email ?? it.username ?? it.name ?? "").toLowerCase();
    const isRepeated = seen.has(key);
    seen.add(key);
    return isRepeated && !it.fault ? { ...it, fault: "twice" } : it;
  });
}
