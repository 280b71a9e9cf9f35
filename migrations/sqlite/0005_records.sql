-- Records beside the log: second factors, challenges, proofs that were used, sign-ins and keys. `kind` has no CHECK, so
-- a new kind needs no migration. And when the user of a session last proved who they are.

CREATE TABLE records (
    kind       TEXT    NOT NULL,
    id         BLOB    NOT NULL CHECK (length(id) = 16),
    user_id    BLOB    CHECK (length(user_id) = 16),
    created_at INTEGER NOT NULL,
    expires_at INTEGER,
    value      BLOB    NOT NULL,
    PRIMARY KEY (kind, id)
) STRICT;

CREATE INDEX records_by_user ON records (user_id, kind, id) WHERE user_id IS NOT NULL;
CREATE INDEX records_by_end ON records (expires_at) WHERE expires_at IS NOT NULL;

ALTER TABLE credentials ADD COLUMN proved_at INTEGER;
