CREATE TABLE docs (
  id text PRIMARY KEY,
  folder_id text NOT NULL,
  updated bigint GENERATED ALWAYS AS IDENTITY
);
