"""A whole module in Python: it greets those who have its permission. See docs/modules/writing-modules.md."""

import asyncio
import base64
import datetime
import itertools
import json
import os
from collections.abc import AsyncIterator

import grpc
import module_pb2 as pb
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from grpc.aio import ServicerContext

READ = "hello.greeting.read"
# The CheckResponse of health.proto with the status 1.
SERVING = b"\x08\x01"

call_ids = itertools.count()
unsent_calls: asyncio.Queue[pb.HostCall] = asyncio.Queue()
awaited_replies: dict[int, asyncio.Future[pb.HostReply]] = {}
exit_requested = asyncio.Event()


async def describe(_request: bytes, _context: ServicerContext) -> pb.Description:
    permission = pb.Permission(key=READ, description="Be greeted")
    return pb.Description(name="hello", title="Hello", version="1.0", permissions=[permission])


async def handle(request: pb.HttpRequest, _context: ServicerContext) -> pb.HttpResponse:
    if request.method != "GET" or request.path != ["greeting"]:
        return refusal(pb.Problem(status=404, code="no_route", detail="the module has no such method and path"))
    reply = await call_charter(request.caller, require=pb.Require(permission=READ, scope="global"))
    if reply.HasField("problem"):
        return refusal(reply.problem)
    body = f"Hello, {request.caller.username}\n".encode()
    return pb.HttpResponse(status=200, headers={"content-type": "text/plain"}, body=body)


def refusal(problem: pb.Problem) -> pb.HttpResponse:
    body = json.dumps({"status": problem.status, "code": problem.code, "detail": problem.detail}).encode()
    return pb.HttpResponse(status=problem.status, headers={"content-type": "application/problem+json"}, body=body)


async def call_charter(caller: pb.Caller, **call: object) -> pb.HostReply:
    call_id = next(call_ids)
    reply = asyncio.get_running_loop().create_future()
    awaited_replies[call_id] = reply
    unsent_calls.put_nowait(pb.HostCall(id=call_id, delegation=caller.delegation, **call))
    # The reply still arrives if the request is cancelled.
    return await asyncio.shield(reply)


async def host_calls(replies: AsyncIterator[pb.HostReply], context: ServicerContext) -> None:
    async def send() -> None:
        while True:
            await context.write(await unsent_calls.get())

    sender = asyncio.create_task(send())
    async for reply in replies:
        awaited_replies.pop(reply.id).set_result(reply)
    sender.cancel()


async def agree(_request: bytes, _context: ServicerContext) -> bytes:
    """Returns a message with no field set."""
    return b""


async def check_health(_request: bytes, _context: ServicerContext) -> bytes:
    return SERVING


async def shut_down(_request: bytes, _context: ServicerContext) -> bytes:
    exit_requested.set()
    return b""


def services() -> list[grpc.GenericRpcHandler]:
    unary = grpc.unary_unary_rpc_method_handler
    stream = grpc.stream_stream_rpc_method_handler
    module = {
        "Describe": unary(describe, None, pb.Description.SerializeToString),
        "Handle": unary(handle, pb.HttpRequest.FromString, pb.HttpResponse.SerializeToString),
        "HostCalls": stream(host_calls, pb.HostReply.FromString, pb.HostCall.SerializeToString),
        **dict.fromkeys(["Start", "Stop", "PreUninstall", "DeleteData"], unary(agree)),
    }
    return [
        grpc.method_handlers_generic_handler("charter.module.v1.Module", module),
        grpc.method_handlers_generic_handler("grpc.health.v1.Health", {"Check": unary(check_health)}),
        grpc.method_handlers_generic_handler("plugin.GRPCController", {"Shutdown": unary(shut_down)}),
    ]


def self_signed_certificate(key: ec.EllipticCurvePrivateKey) -> x509.Certificate:
    name = x509.Name.from_rfc4514_string("CN=localhost")
    now = datetime.datetime.now(datetime.UTC)
    return (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now)
        .not_valid_after(now + datetime.timedelta(days=3650))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName("localhost")]), critical=False)
        .sign(key, hashes.SHA256())
    )


async def main() -> None:
    if os.environ.get("CHARTER_MODULE") != "5c1d7e0a-charter-module":
        raise SystemExit("this program is a module, which Charter starts")
    key = ec.generate_private_key(ec.SECP256R1())
    certificate = self_signed_certificate(key)
    key_pem = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    credentials = grpc.ssl_server_credentials(
        [(key_pem, certificate.public_bytes(Encoding.PEM))],
        root_certificates=os.environ["PLUGIN_CLIENT_CERT"].encode(),
        require_client_auth=True,
    )
    socket = f"{os.environ['PLUGIN_UNIX_SOCKET_DIR']}/module"
    server = grpc.aio.server(handlers=services())
    server.add_secure_port(f"unix:{socket}", credentials)
    await server.start()
    encoded = base64.b64encode(certificate.public_bytes(Encoding.DER)).decode()
    print(f"1|1|unix|{socket}|grpc|{encoded}", flush=True)
    await exit_requested.wait()
    await server.stop(grace=0)


asyncio.run(main())
