// Reads a question such as "can bob restart survival".

const OPENERS = ["can", "may", "kann", "darf"];
const SELF = ["i", "me", "ich"];
const FILLERS = ["a", "an", "the", "on", "in", "to", "of", "den", "die", "das", "auf", "not", "nicht"];
const WHY = /^(?:why|warum)\s+(?:can['’]?t|cannot|can|may|kann|darf)\s+/;
const WHAT = /^(?:what|was)\s+(?:can|may|kann|darf)\s+(.+?)(?:\s+(?:do|tun))?\s*\??$/i;

export interface Question {
  /** The first word of the person's name. Without it, the question is about the caller. */
  who?: string;
  /** Whether it asks for all who may, as in "who can restart survival". */
  isAboutAll?: true;
  /** The words that follow. */
  words: string[];
}

export function readQuestion(text: string): Question | undefined {
  // "Why can't Carl stop it" has the same answer as "can Carl stop it", and that answer leads to its reason.
  const plain = text.toLowerCase().replace(/\?+$/, "").trim().replace(WHY, "can ");
  const [opener = "", who, ...rest] = plain.split(/\s+/);
  const words = rest.filter((word) => !FILLERS.includes(word));
  if (["who", "wer"].includes(opener) && OPENERS.includes(who ?? "") && words.length > 1)
    return { isAboutAll: true, words };
  if (!OPENERS.includes(opener) || !who || words.length === 0) return undefined;
  return { who: SELF.includes(who) ? undefined : who, words };
}

/** Returns the name in "what can Sam do". That person's page has the answer. */
export const personAskedAbout = (text: string) => WHAT.exec(text.trim())?.[1];

interface Named {
  key: string;
  description: string;
}

const wordsOf = ({ key, description }: Named) => `${key} ${description}`.toLowerCase().split(/[^\p{L}\p{N}]+/u);

/** Returns the permissions that have all the words. Those with one as their action come first. */
export function permissionsWith<Permission extends Named>(permissions: Permission[], words: string[]): Permission[] {
  const has = (permission: Named, word: string) => permission.key === word || wordsOf(permission).includes(word);
  const found = permissions.filter((permission) => words.every((word) => has(permission, word)));
  const exact = found.filter((permission) => words.includes(permission.key.split(".").at(-1) ?? ""));
  return exact.length > 0 ? exact : found;
}

/** The action takes words for as long as a permission has them all, and leaves at least one for the object. */
export function splitWords(words: string[], permissions: Named[]) {
  let length = 1;
  while (length < words.length - 1 && permissionsWith(permissions, words.slice(0, length + 1)).length > 0) length++;
  return { action: words.slice(0, length), object: words.slice(length) };
}
