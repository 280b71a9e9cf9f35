"""A full-text index that finds only what a user may read. ../integrate/following-access.md explains it."""

import logging
import os
import sqlite3

from charter_sdk import Charter

SCHEMA = """
PRAGMA journal_mode = WAL;
CREATE VIRTUAL TABLE IF NOT EXISTS documents USING fts5(key UNINDEXED, text);
CREATE TABLE IF NOT EXISTS readers (user_id, object_id, user, document, PRIMARY KEY (user_id, object_id));
CREATE INDEX IF NOT EXISTS documents_of_user ON readers (user, document);
CREATE TABLE IF NOT EXISTS position AS SELECT NULL AS cursor;
"""
SEARCH = """
SELECT key FROM documents
WHERE text MATCH ? AND key IN (SELECT document FROM readers WHERE user = ?)
ORDER BY rank
"""


def open_index(path: str) -> sqlite3.Connection:
    index = sqlite3.connect(path)
    index.executescript(SCHEMA)
    return index


def search(index: sqlite3.Connection, user: str, phrase: str) -> list[str]:
    """Returns the keys of the documents that contain the phrase, and that the user may read."""
    quoted = '"' + phrase.replace('"', '""') + '"'
    return [key for (key,) in index.execute(SEARCH, [quoted, user])]


def follow(charter: Charter, index: sqlite3.Connection) -> None:
    (cursor,) = index.execute("SELECT cursor FROM position").fetchone()
    for page in charter.feed("docs.doc.read", type="doc", cursor=cursor):
        if page.outage:
            logging.warning("The index may be outdated: %s", page.outage)
        with index:  # one transaction
            if page.reset:
                index.execute("DELETE FROM readers")
            for change in page.changes:
                lost = [(row.user_id, row.object_id) for row in change.lost]
                index.executemany("DELETE FROM readers WHERE user_id = ? AND object_id = ?", lost)
                gained = [(row.user_id, row.object_id, row.user, row.object) for row in change.gained]
                index.executemany("INSERT INTO readers VALUES (?, ?, ?, ?)", gained)
            index.execute("UPDATE position SET cursor = ?", [page.cursor])


if __name__ == "__main__":
    follow(Charter(os.environ["CHARTER_SERVER"], os.environ["CHARTER_TOKEN"]), open_index("index.db"))
