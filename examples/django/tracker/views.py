"""The routes. Each asks Charter, and then reads or writes only the application's own tables."""

from django.db import transaction
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.shortcuts import get_object_or_404
from django.urls import path
from django.views.decorators.http import require_GET, require_POST

from . import access
from .models import Issue, Membership, Project, Role, Share


@require_GET
def list_issues(request: HttpRequest) -> HttpResponse:
    newest = access.readable_issues(request).order_by("-pk")[:50]
    return JsonResponse({"issues": list(newest.values("id", "title"))})


@require_GET
def show_issue(request: HttpRequest, id: int) -> HttpResponse:
    issue = get_object_or_404(Issue, pk=id)
    access.require_on_issue(request, "tracker.issue.read", issue)
    return JsonResponse({"id": issue.pk, "title": issue.title})


@require_POST
def create_issue(request: HttpRequest, id: int) -> HttpResponse:
    project = get_object_or_404(Project, pk=id)
    access.require(request, "tracker.issue.create", f"project:{project.pk}")
    author = get_object_or_404(Membership, team=project.team_id, user=request.user.pk)
    with transaction.atomic():
        issue = Issue.objects.create(project=project, title=request.POST["title"], private="private" in request.POST)
        if issue.private:
            Share.objects.create(issue=issue, membership=author, role=Role.WRITER)
    return JsonResponse({"id": issue.pk}, status=201)


@require_POST
def share_issue(request: HttpRequest, id: int) -> HttpResponse:
    issue = get_object_or_404(Issue, pk=id)
    access.require_on_issue(request, "tracker.issue.manage", issue)
    member = get_object_or_404(Membership, team=issue.project.team_id, user__username=request.POST["username"])
    Share.objects.get_or_create(issue=issue, membership=member, defaults={"role": Role.READER})
    return HttpResponse(status=204)


@require_POST
def remove_member(request: HttpRequest, id: int, username: str) -> HttpResponse:
    member = get_object_or_404(Membership, team=id, user__username=username)
    access.require(request, "tracker.team.manage", f"team:{member.team_id}")
    member.delete()
    return HttpResponse(status=204)


urlpatterns = [
    path("issues", list_issues),
    path("issues/<int:id>", show_issue),
    path("issues/<int:id>/share", share_issue),
    path("projects/<int:id>/issues", create_issue),
    path("teams/<int:id>/members/<username>/remove", remove_member),
]
