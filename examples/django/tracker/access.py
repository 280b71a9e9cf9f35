"""All that the application says to Charter. It only asks questions."""

from functools import cache

from django.conf import settings
from django.db.models import QuerySet
from django.http import Http404, HttpRequest, HttpResponse
from django.utils.deprecation import MiddlewareMixin

from charter_sdk import Charter, Unavailable
from charter_sdk.django import allowed

from .models import Issue


@cache
def charter() -> Charter:
    return Charter(settings.CHARTER_URL, settings.CHARTER_TOKEN)


def require(
    request: HttpRequest, permission: str, object: str, parent: str | None = None, private: bool = False
) -> None:
    """A denied row gets the same response as a missing row."""
    if not charter().can(str(request.user.pk), permission, object, parent=parent, private=private):
        raise Http404


def require_on_issue(request: HttpRequest, permission: str, issue: Issue) -> None:
    require(request, permission, f"issue:{issue.pk}", f"project:{issue.project_id}", private=issue.private)


def readable_issues(request: HttpRequest) -> QuerySet[Issue]:
    readable = charter().filter(str(request.user.pk), "tracker.issue.read", "issue", parent_types=["project"])
    return Issue.objects.filter(allowed(readable, "pk", parents={"project": "project"}, private="private"))


class OutageMiddleware(MiddlewareMixin):
    def process_exception(self, request: HttpRequest, exception: Exception) -> HttpResponse | None:
        return HttpResponse(status=503) if isinstance(exception, Unavailable) else None
