"""Documents in folders, with sharing. Every line that speaks to Charter is in this file."""

import os
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Annotated, Literal
from uuid import UUID, uuid4

from fastapi import Depends, FastAPI, Form, Query, Request, Response
from sqlalchemy import create_engine, delete, select, update
from sqlalchemy.orm import Session
from starlette.exceptions import HTTPException

from charter_sdk import Charter
from charter_sdk.fastapi import Guard, handle_errors
from charter_sdk.sqlalchemy import allowed
from database import Base, Doc, Folder
from keys import Permission
from web import USERS, Role, Text, Title, User, Username, current_user, error_page, page, redirect, router

PAGE_ROWS = 50

engine = create_engine(os.environ["DATABASE_URL"])
charter = Charter[Permission](os.environ["CHARTER_URL"], os.environ["CHARTER_TOKEN"])
guard = Guard(charter, user=current_user)


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    Base.metadata.create_all(engine)
    charter.apply_catalog(Path(__file__).with_name("catalog.yaml"))
    charter.apply({"user": {"external_id": name}} for name in USERS)
    yield
    engine.dispose()


def database() -> Iterator[Session]:
    with Session(engine) as session:
        yield session


Database = Annotated[Session, Depends(database)]
app = FastAPI(lifespan=lifespan, openapi_url=None)
app.add_exception_handler(HTTPException, error_page)
app.include_router(router)
handle_errors(app)


@app.post("/folders")
def create_folder(name: Title, user: User, db: Database) -> Response:
    id = uuid4()
    charter.apply([{"object": {"type": "folder", "external_id": str(id), "parent": "folder:docs", "owner": user}}])
    db.add(Folder(id=id, name=name))
    db.commit()
    return redirect(f"/folder/{id}")


@app.post("/docs")
def create_doc(title: Title, folder: Annotated[UUID, Form()], user: User, db: Database) -> Response:
    id = uuid4()
    charter.acting_for(user).create(f"doc:{id}", f"folder:{folder}")
    db.add(Doc(id=id, folder_id=folder, title=title))
    db.commit()
    return redirect(f"/doc/{id}")


@app.post("/doc/{id}", dependencies=[guard.require("docs.doc.edit", "doc:{id}")])
def save_doc(id: UUID, title: Title, db: Database, text: Text = "") -> Response:
    db.execute(update(Doc).where(Doc.id == id).values(title=title, text=text))
    db.commit()
    return redirect(f"/doc/{id}")


@app.post("/doc/{id}/delete", dependencies=[guard.require("docs.doc.manage", "doc:{id}")])
def delete_doc(id: UUID, user: User, db: Database) -> Response:
    db.execute(delete(Doc).where(Doc.id == id))
    db.commit()
    charter.acting_for(user).delete(f"doc:{id}")
    return redirect("/")


@app.get("/")
def list_docs(request: Request, user: User, db: Database, skip: Annotated[int, Query(ge=0, le=10**6)] = 0) -> Response:
    readable = allowed(charter.filter(user, "docs.doc.read", "doc"), Doc.id, Doc.folder_id, private=None)
    docs = db.scalars(select(Doc).where(readable).order_by(Doc.updated.desc(), Doc.id).offset(skip).limit(PAGE_ROWS))
    rows = docs.all()
    editable = charter.can_each(user, [("docs.doc.edit", f"doc:{doc.id}") for doc in rows])
    writable = allowed(charter.filter(user, "docs.doc.create", "folder", parent_types=[]), Folder.id)
    folders = db.scalars(select(Folder).where(writable).order_by(Folder.name)).all()
    older = skip + PAGE_ROWS if len(rows) == PAGE_ROWS else None
    return page(request, rows=list(zip(rows, editable, strict=True)), folders=folders, older=older)


@app.get("/doc/{id}", dependencies=[guard.require("docs.doc.read", "doc:{id}")])
def show_doc(request: Request, id: UUID, user: User, db: Database) -> Response:
    doc = db.get(Doc, id)
    if doc is None:
        raise HTTPException(404)
    may_edit, may_delete = charter.can_each(user, [("docs.doc.edit", f"doc:{id}"), ("docs.doc.manage", f"doc:{id}")])
    grants = list(charter.grants(f"doc:{id}")) if may_edit else None
    return page(request, doc=doc, may_edit=may_edit, may_delete=may_delete, grants=grants)


@app.get("/folder/{id}", dependencies=[guard.require("docs.doc.create", "folder:{id}")])
def show_folder(request: Request, id: UUID, db: Database) -> Response:
    folder = db.get(Folder, id)
    if folder is None:
        raise HTTPException(404)
    return page(request, folder=folder, grants=list(charter.grants(f"folder:{id}")))


@app.post("/{type}/{id}/share")
def share(type: Literal["doc", "folder"], id: UUID, name: Username, role: Role, user: User) -> Response:
    charter.acting_for(user).set_role(f"{type}:{id}", f"user:{name}", role)
    return redirect(f"/{type}/{id}")


@app.post("/{type}/{id}/unshare")
def unshare(type: Literal["doc", "folder"], id: UUID, name: Username, role: Role, user: User) -> Response:
    charter.acting_for(user).unshare(f"{type}:{id}", f"user:{name}", role=role)
    return redirect("/" if name == user else f"/{type}/{id}")
