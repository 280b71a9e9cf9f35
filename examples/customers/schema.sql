-- Each table counts from 1, so the ids overlap. AUTOINCREMENT keeps a new row from getting a deleted row's id.
-- After a rollback, the next row still gets the same id. So tell Charter an id only after its row is committed.
PRAGMA foreign_keys = ON;

CREATE TABLE organisations (
  id integer PRIMARY KEY AUTOINCREMENT,
  name text NOT NULL
);

CREATE TABLE projects (
  id integer PRIMARY KEY AUTOINCREMENT,
  organisation_id integer NOT NULL REFERENCES organisations ON DELETE CASCADE
);

CREATE TABLE tasks (
  id integer PRIMARY KEY AUTOINCREMENT,
  project_id integer NOT NULL REFERENCES projects ON DELETE CASCADE,
  title text NOT NULL
);
