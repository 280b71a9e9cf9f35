/** An application's catalog file, spelled as in the file. */
export interface Catalog {
  namespace: string;
  revision?: number;
  permissions?: readonly { key: string; description?: string; object_types?: readonly string[] }[];
  object_types?: readonly {
    name: string;
    /** Whether objects of the type hold other objects. */
    container?: boolean;
    read: string;
    create: string;
    manage: string;
    aliases?: Readonly<Record<string, string>>;
  }[];
  roles?: readonly { slug: string; name?: string; permissions: readonly string[] }[];
}

/** What a catalog file has changed, or would change. */
export interface CatalogResult {
  /** The revision that Charter has afterwards. */
  revision: number | undefined;
  /** Whether Charter has a later revision, so that the file changed nothing. */
  outdated: boolean;
  changes: {
    /** `object_type`, `permission`, `role` or `revision`. */
    kind: string;
    name: string;
    /** `created`, `changed` or `deprecated`. */
    change: string;
    /** The permissions that a role gains. */
    added: string[];
    /** The permissions that a role loses. */
    removed: string[];
  }[];
  warnings: string[];
}
