// What a user chose for this browser. An empty value follows the system.

type Preference = "theme" | "density" | "language";

function storage(): Storage | undefined {
  try {
    return localStorage;
  } catch {
    // The browser forbids it, so the defaults apply.
    return undefined;
  }
}

export const preferences = {
  get: (name: Preference) => storage()?.getItem(`charter.${name}`) ?? "",
  set(name: Preference, value: string) {
    storage()?.setItem(`charter.${name}`, value);
    applyPreferences();
  },
};

export function applyPreferences() {
  for (const name of ["theme", "density"] as const) document.documentElement.dataset[name] = preferences.get(name);
}
