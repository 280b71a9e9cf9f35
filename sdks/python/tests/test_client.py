"""What only Python's clients have. sdks/cases has the rest."""

import asyncio
import ssl
import subprocess
from datetime import datetime

import pytest

from charter_sdk import AsyncCharter, Charter, Invalid, Unavailable
from charter_sdk.testing import dev_server


def test_answer_without_await_is_not_true(shared, shared_server):
    shared.apply([{"user": {"external_id": "alice"}}])

    async def ask():
        async with AsyncCharter(shared_server.url, shared_server.token) as charter:
            with pytest.raises(TypeError, match="needs `await`"):
                bool(charter.can("alice", "docs.doc.read", "doc:1"))
            task = asyncio.create_task(charter.can("alice", "docs.doc.read", "doc:1"))
            return await asyncio.gather(task, charter.can("alice", "docs.doc.read", "doc:2"))

    assert asyncio.run(ask()) == [False, False]


@pytest.mark.parametrize(
    "options",
    [
        {"url": "127.0.0.1:7400"},
        {"url": "ftp://127.0.0.1"},
        {"url": "http://ada:secret@127.0.0.1"},
        {"url": "http://127.0.0.1/?secret"},
        {"token": "secret\n"},
        {"token": ""},
        {"timeout": 0},
        {"retries": -1},
    ],
)
def test_bad_option_is_refused_without_showing_a_secret(options):
    with pytest.raises(Invalid) as refusal:
        Charter(**{"url": "http://127.0.0.1", "token": "secret", **options})
    assert "secret" not in f"{refusal.value} {refusal.value!r}"


def test_printed_values_have_no_secret(shared, shared_server):
    printed = f"{shared!r} {vars(shared)} {shared_server!r}"
    assert not any(getattr(shared_server, name) in printed for name in ["token", "admin_token", "admin_password"])


@pytest.mark.parametrize(
    "call",
    [
        lambda charter: charter.can(None, "docs.doc.read", "doc:1"),
        lambda charter: charter.acting_for(None),
        lambda charter: charter.share("doc:1", "user:bob", permissions="docs.doc.read"),
        lambda charter: charter.share("doc:1", "user:bob", role="viewer", expires_at=datetime(2099, 1, 1)),
        lambda charter: charter.observe("7"),
        lambda charter: charter.request_access("doc:1", permissions="docs.doc.read"),
        lambda charter: charter.request_access("doc:1", role="viewer", seconds=True),
        lambda charter: charter.access_request(None),
        lambda charter: charter.decline_request("1", None),
    ],
)
def test_mistake_that_python_permits_is_refused(shared, call):
    with pytest.raises(Invalid) as refusal:
        call(shared)
    assert refusal.value.code == "invalid_argument"


def test_private_authority_is_trusted_only_if_it_is_given(charter_catalog, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=charter -keyout key.pem"
    command += " -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE -out certificate.pem"
    subprocess.run(command.split(), check=True, capture_output=True)
    # The server sets itself up through its own API.
    monkeypatch.setenv("SSL_CERT_FILE", "certificate.pem")
    with dev_server(charter_catalog, "--tls-certificate=certificate.pem", "--tls-key=key.pem") as server:
        monkeypatch.delenv("SSL_CERT_FILE")
        with pytest.raises(Unavailable) as refusal:
            Charter(server.url, server.token, retries=0).can("alice", "docs.doc.read", "doc:1")
        assert refusal.value.code == "unreachable"
        trusting = Charter(server.url, server.token, ssl_context=ssl.create_default_context(cafile="certificate.pem"))
        assert trusting.can("alice", "docs.doc.read", "doc:1") is False


def test_server_that_does_not_start_says_why(tmp_path):
    with pytest.raises(RuntimeError, match=r"missing\.yaml"), dev_server(tmp_path / "missing.yaml"):
        pytest.fail("it started")
