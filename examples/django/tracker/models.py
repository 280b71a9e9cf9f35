"""The tables say who may do what. sync.yaml has the queries that read them."""

from django.contrib.auth.models import User
from django.db import models


class Role(models.TextChoices):
    """The roles of catalog.yaml."""

    GUEST = "guest"
    READER = "reader"
    WRITER = "writer"
    ADMIN = "admin"


class Team(models.Model):
    name = models.TextField()


class Membership(models.Model):
    team = models.ForeignKey(Team, models.CASCADE)
    team_id: int
    user = models.ForeignKey(User, models.CASCADE)
    role = models.TextField(choices=Role)

    class Meta:
        unique_together = ("team", "user")


class Project(models.Model):
    team = models.ForeignKey(Team, models.CASCADE)
    team_id: int
    name = models.TextField()


class Issue(models.Model):
    project = models.ForeignKey(Project, models.CASCADE)
    project_id: int
    title = models.TextField()
    # Only its shares give access to a private issue.
    private = models.BooleanField(default=False)


class Share(models.Model):
    """Gives a member of the issue's team a role on the issue. It ends with the membership."""

    issue = models.ForeignKey(Issue, models.CASCADE)
    membership = models.ForeignKey(Membership, models.CASCADE)
    role = models.TextField(choices=Role)

    class Meta:
        unique_together = ("issue", "membership")
