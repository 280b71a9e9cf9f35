"""The signed-in user, forms and pages: what the application would have without Charter too."""

from pathlib import Path
from typing import Annotated, Literal

from fastapi import APIRouter, Cookie, Depends, Form, HTTPException, Request, Response
from fastapi.responses import FileResponse, RedirectResponse
from fastapi.templating import Jinja2Templates
from starlette.exceptions import HTTPException as AnyHTTPException

FOLDER = Path(__file__).parent
USERS = ["alice", "bob", "carol"]
EXPLANATIONS = {
    403: "You may not do this.",
    404: "This does not exist, or is not shared with you.",
    503: "Access can't be checked right now. Try again in a moment.",
}

router = APIRouter()
templates = Jinja2Templates(FOLDER)


def current_user(user: Annotated[str, Cookie()] = "") -> str:
    """Believes the cookie, so that you can be anyone. Put your application's sign-in here."""
    if user not in USERS:
        raise HTTPException(401)
    return user


User = Annotated[str, Depends(current_user)]
Title = Annotated[str, Form(min_length=1, max_length=100, pattern=r"^[^\x00]*$")]
Text = Annotated[str, Form(max_length=100_000, pattern=r"^[^\x00]*$")]
Username = Annotated[Literal["alice", "bob", "carol"], Form()]
Role = Annotated[Literal["viewer", "editor"], Form()]


def page(request: Request, status: int = 200, **values: object) -> Response:
    context = {"users": USERS, "user": request.cookies.get("user"), **values}
    return templates.TemplateResponse(request, "page.html", context, status)


def redirect(path: str) -> Response:
    return RedirectResponse(path, 303)


def error_page(request: Request, error: Exception) -> Response:
    status = error.status_code if isinstance(error, AnyHTTPException) else 500
    return page(request, status, problem=EXPLANATIONS.get(status, "This did not work."), signed_out=status == 401)


@router.post("/sign-in")
def sign_in(name: Username) -> Response:
    response = redirect("/")
    response.set_cookie("user", name, httponly=True, samesite="strict")
    return response


@router.get("/style.css")
def style() -> Response:
    return FileResponse(FOLDER / "style.css")
