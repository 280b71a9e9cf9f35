"""All tests share one real Charter. Each test begins with empty tables and an empty application."""

import os
import subprocess
import time
from contextlib import suppress

from django.conf import settings
from django.contrib.auth.models import User
from django.db import connection, transaction
from django.test import TestCase, TransactionTestCase, override_settings

from charter_sdk.testing import DevServer, dev_server, find_program
from charter_sdk.uncommitted import synced_rows

from . import access
from .models import Issue, Membership, Project, Role, Team

SYNC_SECONDS_MAX = 60


class Tracker(TransactionTestCase):
    """What all tests share."""

    server: DevServer

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.server = cls.enterClassContext(dev_server(settings.FOLDER / "catalog.yaml"))
        cls.enterClassContext(override_settings(CHARTER_URL=cls.server.url, CHARTER_TOKEN=cls.server.token))
        cls.addClassCleanup(access.charter.cache_clear)

    def setUp(self) -> None:
        self.acme = Team.objects.create(name="Acme")
        self.zenith = Team.objects.create(name="Zenith")
        self.add_member(self.acme, "ann", Role.ADMIN)
        self.add_member(self.acme, "bob", Role.WRITER)
        self.add_member(self.acme, "gus", Role.GUEST)
        self.add_member(self.zenith, "zoe", Role.ADMIN)
        self.website = Project.objects.create(team=self.acme, name="Website")
        self.typo = Issue.objects.create(project=self.website, title="Typo")

    def add_member(self, team: Team, username: str, role: Role) -> None:
        user, _ = User.objects.get_or_create(username=username)
        Membership.objects.create(team=team, user=user, role=role)

    def post(self, username: str, path: str, /, **fields: str) -> int:
        self.client.force_login(User.objects.get(username=username))
        return self.client.post(path, fields).status_code

    def titles(self, username: str) -> list[str]:
        """Returns the user's list of issues."""
        self.client.force_login(User.objects.get(username=username))
        return [issue["title"] for issue in self.client.get("/issues").json()["issues"]]

    def assert_reads(self, username: str, titles: list[str]) -> None:
        self.assertEqual(self.titles(username), titles)
        for issue in Issue.objects.all():
            status = self.client.get(f"/issues/{issue.pk}").status_code
            self.assertEqual(status, 200 if issue.title in titles else 404, f"{username} opens {issue.title}")


class AccessTest(Tracker, TestCase):
    """A `TestCase` never commits, so its rows reach Charter through the test's own connection."""

    def setUp(self) -> None:
        self.enterContext(synced_rows(self.server, settings.FOLDER / "sync.yaml", connection))
        super().setUp()

    def test_roles_count_only_in_their_team(self) -> None:
        for username in ["gus", "zoe"]:
            self.assertEqual(self.post(username, f"/projects/{self.website.pk}/issues", title="Spam"), 404)
        self.assertEqual(self.post("bob", f"/projects/{self.website.pk}/issues", title="Logo"), 201)
        self.assert_reads("ann", ["Logo", "Typo"])
        self.assert_reads("gus", [])
        self.assert_reads("zoe", [])

    def test_private_issue_is_hidden(self) -> None:
        self.post("bob", f"/projects/{self.website.pk}/issues", title="Leak", private="on")
        self.assert_reads("ann", ["Typo"])
        self.assert_reads("bob", ["Leak", "Typo"])

    def test_share_stays_in_the_team_and_ends_with_the_membership(self) -> None:
        self.assertEqual(self.post("bob", f"/issues/{self.typo.pk}/share", username="zoe"), 404)
        self.assertEqual(self.post("bob", f"/issues/{self.typo.pk}/share", username="gus"), 204)
        self.assert_reads("gus", ["Typo"])

        self.assertEqual(self.post("bob", f"/teams/{self.acme.pk}/members/gus/remove"), 404)
        self.assertEqual(self.post("ann", f"/teams/{self.acme.pk}/members/gus/remove"), 204)
        self.add_member(self.acme, "gus", Role.GUEST)
        self.assert_reads("gus", [])


class SyncTest(Tracker):
    """These tests commit, and run the command as production does."""

    reset_sequences = True

    def setUp(self) -> None:
        self.server.reset()
        super().setUp()
        self.sync()

    def start_sync(self, *flags: str) -> subprocess.Popen[str]:
        variables = {
            "CHARTER_SERVER": self.server.url,
            "CHARTER_TOKEN": self.server.token,
            "CHARTER_SYNC_DATABASE": f"sqlite:{connection.settings_dict['NAME']}",
        }
        command = [find_program(), "application", "sync", str(settings.FOLDER / "sync.yaml"), *flags]
        return subprocess.Popen(
            command, env=os.environ | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )

    def sync(self) -> None:
        command = self.start_sync()
        output, _ = command.communicate(timeout=SYNC_SECONDS_MAX)
        self.assertEqual(command.returncode, 0, output)

    def wait_until_reads(self, username: str, titles: list[str]) -> None:
        deadline = time.monotonic() + SYNC_SECONDS_MAX
        while self.titles(username) != titles and time.monotonic() < deadline:
            time.sleep(0.05)
        self.assert_reads(username, titles)

    def test_private_issue_is_hidden_also_before_charter_knows_it(self) -> None:
        Issue.objects.create(project=self.website, title="Leak", private=True)
        self.assert_reads("ann", ["Typo"])

    def test_rollback_leaves_no_access_although_its_ids_are_used_again(self) -> None:
        with suppress(ArithmeticError), transaction.atomic():
            rolled_back = Project.objects.create(team=self.acme, name="Shop")
            self.add_member(self.zenith, "bob", Role.ADMIN)
            raise ArithmeticError("the payment has failed")
        merger = Project.objects.create(team=self.zenith, name="Merger")
        self.assertEqual(merger.pk, rolled_back.pk)
        Issue.objects.create(project=merger, title="Price")
        self.assert_reads("bob", ["Typo"])
        self.sync()
        self.assert_reads("bob", ["Typo"])
        self.assert_reads("zoe", ["Price"])

    def test_with_follow_the_triggers_keep_charter_equal(self) -> None:
        command = self.start_sync("--follow")
        self.addCleanup(command.communicate, timeout=SYNC_SECONDS_MAX)
        self.addCleanup(command.terminate)
        # The first change may arrive with the command's first pass. The later changes need their marks,
        # for which each request waits.
        self.add_member(self.acme, "dan", Role.READER)
        self.wait_until_reads("dan", ["Typo"])

        self.post("bob", f"/issues/{self.typo.pk}/share", username="gus")
        self.assert_reads("gus", ["Typo"])
        self.add_member(self.acme, "eve", Role.READER)
        self.wait_until_reads("eve", ["Typo"])
        self.post("ann", f"/teams/{self.acme.pk}/members/gus/remove")
        self.assert_reads("gus", [])
        Project.objects.filter(pk=self.website.pk).update(team=self.zenith)
        self.wait_until_reads("zoe", ["Typo"])
        self.assert_reads("ann", [])
