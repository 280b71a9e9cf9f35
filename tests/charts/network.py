"""The network of the pods: each has a namespace on one bridge, and a name server knows the Services."""

import ctypes
import itertools
import socket
import struct
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from threading import Thread

from support import run

# reserved for documentation
SUBNET = "192.0.2"
NAME_SERVER = f"{SUBNET}.1"
DNS_HEADER_BYTES = 12


def in_background(work: Callable[..., None], *arguments: object) -> None:
    Thread(target=work, args=arguments, daemon=True).start()


def copy(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with suppress(OSError):
        target.shutdown(socket.SHUT_WR)


def forward(listener: socket.socket) -> None:
    while True:
        inside, _ = listener.accept()
        outside = socket.create_connection(listener.getsockname())
        for end in (inside, outside):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        in_background(copy, inside, outside)
        in_background(copy, outside, inside)


def listen_in(namespace: str, port: int) -> socket.socket:
    """The thread stays in that namespace."""
    with open(f"/run/netns/{namespace}") as handle:
        assert ctypes.CDLL(None).setns(handle.fileno(), 0) == 0
    return socket.create_server(("127.0.0.1", port))


class Network:
    def __init__(self, shared_ports: list[int]) -> None:
        """The API server, PostgreSQL and NATS listen on loopback. Each pod finds their ports on its own loopback."""
        self.shared_ports = shared_ports
        self.names: dict[str, str] = {}
        self.hosts = itertools.count(2)
        run("ip", "link", "add", "pods", "address", "02:00:00:00:00:01", "up", "type", "bridge")
        run("ip", "address", "add", f"{NAME_SERVER}/24", "dev", "pods")
        in_background(self.serve_names)

    def add_pod(self) -> str:
        """Returns its address, which also names its namespace."""
        host = next(self.hosts)
        address = f"{SUBNET}.{host}"
        run("ip", "netns", "add", address)
        run("ip", "link", "add", f"pod{host}", "up", "master", "pods", "type", "veth", "peer", "eth0", "netns", address)
        commands = f"address add {address}/24 dev eth0\nlink set eth0 up\nlink set lo up\n"
        run("ip", "-netns", address, "-batch", "-", stdin=commands)
        for port in self.shared_ports:
            with ThreadPoolExecutor() as thread:
                in_background(forward, thread.submit(listen_in, address, port).result())
        return address

    def serve_names(self) -> None:
        server = socket.socket(type=socket.SOCK_DGRAM)
        server.bind((NAME_SERVER, 53))
        while True:
            query, client = server.recvfrom(512)
            server.sendto(self.answer(query), client)

    def answer(self, query: bytes) -> bytes:
        labels = []
        rest = query[DNS_HEADER_BYTES:]
        while length := rest[0]:
            labels.append(rest[1 : 1 + length].decode())
            rest = rest[1 + length :]
        asks_for_ipv4 = rest[1:3] == b"\0\1"
        address = self.names.get(".".join(labels))
        question = query[DNS_HEADER_BYTES:]
        record = question + struct.pack("!IH", 0, 4) + socket.inet_aton(address) if address and asks_for_ipv4 else b""
        found_or_unknown = 0x8180 if address else 0x8183
        return query[:2] + struct.pack("!5H", found_or_unknown, 1, bool(record), 0, 0) + question + record
