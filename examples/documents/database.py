"""The application's tables. They have no column for access."""

from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from uuid import UUID, uuid4

from sqlalchemy import DateTime, ForeignKey, create_engine, func, make_url, schema
from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column, relationship


class Base(DeclarativeBase):
    pass


class Folder(Base):
    __tablename__ = "folders"
    id: Mapped[UUID] = mapped_column(primary_key=True)
    name: Mapped[str]


class Doc(Base):
    __tablename__ = "docs"
    id: Mapped[UUID] = mapped_column(primary_key=True)
    folder_id: Mapped[UUID] = mapped_column(ForeignKey(Folder.id), index=True)
    folder: Mapped[Folder] = relationship(lazy="joined")
    title: Mapped[str]
    text: Mapped[str] = mapped_column(default="")
    updated: Mapped[datetime] = mapped_column(
        DateTime(timezone=True), default=func.now(), onupdate=func.now(), index=True
    )


@contextmanager
def temporary_schema(database_url: str) -> Iterator[str]:
    """Returns the address of a new schema in a PostgreSQL database, and drops the schema at the end."""
    name = f"documents_{uuid4().hex}"
    url = make_url(database_url).set(drivername="postgresql+psycopg")
    engine = create_engine(url, isolation_level="AUTOCOMMIT")
    with engine.connect() as connection:
        connection.execute(schema.CreateSchema(name))
        try:
            yield url.update_query_dict({"options": f"-csearch_path={name}"}).render_as_string(hide_password=False)
        finally:
            connection.execute(schema.DropSchema(name, cascade=True))
    engine.dispose()
