-- Records beside the log: second factors, challenges, proofs that were used, sign-ins and keys. `kind` has no CHECK, so
-- a new kind needs no migration. And when the user of a session last proved who they are.

CREATE TABLE log.records (
    kind       text   NOT NULL,
    id         uuid   NOT NULL,
    user_id    uuid,
    created_at bigint NOT NULL,
    expires_at bigint,
    value      bytea  NOT NULL,
    PRIMARY KEY (kind, id)
);

CREATE INDEX records_by_user ON log.records (user_id, kind, id) WHERE user_id IS NOT NULL;
CREATE INDEX records_by_end ON log.records (expires_at) WHERE expires_at IS NOT NULL;

ALTER TABLE log.credentials ADD COLUMN proved_at bigint;
