"""Asks Charter as Envoy does, with the classes that are generated from Envoy's published protocol.

Usage: ext_authz_client.py ADDRESS FILTER_YAML. Each line of stdin is a request, and gets a line with what the client or
the application would see. Both are JSON.
"""

import json
import sys
from typing import Any

import grpc
import yaml
from envoy.extensions.filters.http.ext_authz.v3.ext_authz_pb2 import ExtAuthz
from envoy.service.auth.v3.external_auth_pb2 import CheckRequest
from envoy.service.auth.v3.external_auth_pb2_grpc import AuthorizationStub
from google.protobuf.json_format import ParseDict


def ask(stub: AuthorizationStub, settings: ExtAuthz, request: dict[str, Any]) -> dict[str, Any]:
    call = CheckRequest()
    http = call.attributes.request.http
    headers = {name.lower(): value for name, value in request["headers"]}
    http.method, http.path = request["method"], request["path"]
    http.host = headers.pop("host", "app.example.org:8000")
    call.attributes.source.address.socket_address.address = request["source"]
    for name, value in {**headers, ":method": http.method, ":path": http.path}.items():
        if request["raw"]:
            http.header_map.headers.add(key=name, raw_value=value.encode())
        else:
            http.headers[name] = value
    try:
        response = stub.Check(call, timeout=30)
    except grpc.RpcError:
        return {"status": 200 if settings.failure_mode_allow else 403, "headers": {}}
    if response.status.code != 0:
        denied = response.denied_response
        to_client = {option.header.key: option.header.value for option in denied.headers}
        return {"status": denied.status.code, "headers": {}, "to_client": to_client}
    for option in response.ok_response.headers:
        assert option.append_action == option.OVERWRITE_IF_EXISTS_OR_ADD
        headers[option.header.key] = option.header.value
    for name in response.ok_response.headers_to_remove:
        headers.pop(name, None)
    return {"status": 200, "headers": headers}


def main() -> None:
    typed_config = yaml.safe_load(sys.argv[2])["typed_config"]
    assert typed_config.pop("@type").endswith("/" + ExtAuthz.DESCRIPTOR.full_name)
    settings = ParseDict(typed_config, ExtAuthz())
    stub = AuthorizationStub(grpc.insecure_channel(sys.argv[1], options=[("grpc.enable_http_proxy", 0)]))
    for line in sys.stdin:
        print(json.dumps(ask(stub, settings, json.loads(line))), flush=True)


main()
