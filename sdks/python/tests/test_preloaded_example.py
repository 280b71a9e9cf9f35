"""The example under `gunicorn --preload`, whose workers inherit a client that was used before the fork."""

import os
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import httpx

from charter_sdk import Charter
from charter_sdk.testing import dev_server

EXAMPLE = Path(__file__).parents[3] / "examples/documents"
WORKERS = 4
CALLERS = 8
CHECKS = 10_000

# The route has only the example's guard, so that all of the time goes into checks.
PRELOADED = """
import os
from app import Base, app, charter, engine, guard

Base.metadata.create_all(engine)
engine.dispose()
charter.put_role("viewer", ["docs.doc.read"])

@app.get("/guarded/{id}", dependencies=[guard.require("docs.doc.read", "doc:{id}")])
async def guarded():
    return os.getpid()
"""


def ask_many_times(url, user):
    # With a new connection for each request, all workers take part.
    headers = {"Cookie": f"user={user}", "Connection": "close"}
    with httpx.Client(base_url=url, headers=headers, trust_env=False, timeout=60) as browser:
        workers = set()
        for _ in range(CHECKS // CALLERS):
            response = browser.get("/guarded/plan")
            assert response.status_code == (200 if user == "alice" else 403)
            workers.add(response.text)
        return workers


def test_workers_give_no_wrong_answer(tmp_path):
    (tmp_path / "preloaded.py").write_text(PRELOADED)
    with (
        dev_server(EXAMPLE / "catalog.yaml") as server,
        Charter(server.url, server.token) as charter,
        socket.create_server(("127.0.0.1", 0)) as listener,
    ):
        charter.apply({"user": {"external_id": name}} for name in ["alice", "bob", "carol"])
        charter.put_role("editor", ["docs.doc.read"])
        charter.create("doc:plan", server.folder)
        charter.share("doc:plan", "user:alice", permissions=["docs.doc.read"])
        command = [sys.executable, "-B", "-m", "gunicorn", "--preload", f"--workers={WORKERS}", "--log-level=warning"]
        command += ["--worker-class=uvicorn_worker.UvicornWorker", f"--pythonpath={EXAMPLE}", "--no-control-socket"]
        command += [f"--bind=fd://{listener.fileno()}", "preloaded:app"]
        variables = {"CHARTER_URL": server.url, "CHARTER_TOKEN": server.token, "DATABASE_URL": "sqlite:///app.db"}
        url = f"http://127.0.0.1:{listener.getsockname()[1]}"
        with (
            subprocess.Popen(command, cwd=tmp_path, env=os.environ | variables, pass_fds=[listener.fileno()]) as app,
            ThreadPoolExecutor(CALLERS) as callers,
        ):
            try:
                users = ["alice", "bob"] * (CALLERS // 2)
                workers_by_caller = list(callers.map(lambda user: ask_many_times(url, user), users))
            finally:
                app.terminate()
    assert len(set().union(*workers_by_caller[::2])) == WORKERS
