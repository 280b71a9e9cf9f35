"""A proxy on loopback between an SDK and the server. It records each request, and makes the faults of a step."""

import json
import re
import threading
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from email.utils import formatdate
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from server import WAIT_SECONDS_MAX, Response, Server

Fault = str | dict[str, Any]

HEADERS_OF_ONE_CONNECTION = {"connection", "content-length", "host", "keep-alive", "transfer-encoding"}
ID_HEADERS = ("charter-echo", "x-request-id")


@dataclass
class Request:
    headers: dict[str, str]
    arrived: float
    # of the response, if one was sent
    retry_after: int = 0


def headers_of(fault: dict[str, Any]) -> dict[str, str]:
    in_an_hour = formatdate(time.time() + 3600, usegmt=True)
    return {name: value.replace("{in an hour}", in_an_hour) for name, value in fault.get("headers", {}).items()}


class Proxy(ThreadingHTTPServer):
    def __init__(self, server: Server) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.upstream = server
        self.previous_response = Response(204, {}, b"")
        self.begin_step([])

    def begin_step(self, faults: list[Fault]) -> None:
        self.faults = deque(faults)
        self.requests: list[Request] = []
        self.step_ended = threading.Event()


class Handler(BaseHTTPRequestHandler):
    """Closes each connection: on one that is used again, some HTTP libraries repeat a request by themselves."""

    server: Proxy

    def serve(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        headers = {name.lower(): value for name, value in self.headers.items()}
        request = Request(headers, time.monotonic())
        self.server.requests.append(request)
        step_ended = self.server.step_ended
        fault = self.server.faults.popleft() if self.server.faults else "pass"
        if fault == "hang":
            step_ended.wait(WAIT_SECONDS_MAX)
        if fault in ("drop", "hang"):
            return
        response = self.response_with(fault, request, body)
        self.server.previous_response = response
        if fault == "lose":
            return
        retry_after = response.headers.get("retry-after", "")
        request.retry_after = int(retry_after) if retry_after.isdigit() else 0
        # A client that has timed out is gone.
        with suppress(ConnectionError):
            self.send_head(response)
            if fault == "drip":
                self.drip(response.body, step_ended)
            else:
                self.wfile.write(response.body[: len(response.body) // 2] if fault == "cut" else response.body)

    do_GET = do_POST = do_PATCH = do_PUT = do_DELETE = serve

    def response_with(self, fault: Fault, request: Request, body: bytes) -> Response:
        echo = {name: request.headers.get(name, "") for name in ID_HEADERS}
        if fault == "previous":
            return self.server.previous_response
        if fault == "rate_limit":
            refusal = self.server.upstream.use_up_rate_limit()
            refusal.headers.update(echo)
            return refusal
        if isinstance(fault, dict) and "status" in fault:
            content = fault["text"] if "text" in fault else json.dumps(fault["json"])
            kind = "application/json" if fault["status"] < 300 else "application/problem+json"
            headers = {"content-type": "text/html" if "text" in fault else kind, **echo, **headers_of(fault)}
            return Response(fault["status"], headers, content.encode() + b" " * fault.get("spaces", 0))
        passed = {name: value for name, value in request.headers.items() if name not in HEADERS_OF_ONE_CONNECTION}
        if fault == "own_id":
            passed["x-request-id"] = "of-the-proxy"
        if fault == "no_echo":
            del passed["charter-echo"]
        path = re.sub(r"\blimit=\d+", "limit=1", self.path) if fault == "one_row" else self.path
        response = self.server.upstream.send(self.command, path, passed, body)
        if isinstance(fault, dict) and "members" in fault:
            response.body = json.dumps(json.loads(response.body) | fault["members"]).encode()
        elif isinstance(fault, dict):
            response.headers.update(headers_of(fault))
        elif fault not in ("pass", "lose", "cut", "drip", "one_row", "own_id", "no_echo"):
            raise ValueError(f"there is no fault `{fault}`")
        return response

    def send_head(self, response: Response) -> None:
        self.send_response_only(response.status)
        for name, value in response.headers.items():
            if value and name not in HEADERS_OF_ONE_CONNECTION:
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(response.body)))
        self.send_header("Connection", "close")
        self.end_headers()

    def drip(self, body: bytes, step_ended: threading.Event) -> None:
        for byte in body:
            if step_ended.wait(0.1):
                return
            self.wfile.write(bytes([byte]))


@contextmanager
def proxy_of(server: Server) -> Iterator[Proxy]:
    with Proxy(server) as proxy:
        threading.Thread(target=proxy.serve_forever, args=[0.05], daemon=True).start()
        try:
            yield proxy
        finally:
            proxy.step_ended.set()
            proxy.shutdown()
