CREATE TABLE docs (
  id text PRIMARY KEY,
  folder_id text NOT NULL,
  updated bigint GENERATED ALWAYS AS IDENTITY
);
CREATE INDEX docs_by_folder ON docs (folder_id);
CREATE INDEX docs_by_time ON docs (updated);
