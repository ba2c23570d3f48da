"""Provokes each status of each operation in kv-http's OpenAPI description, and validates the response.

usage: openapi.py PORT HASTY_PORT TOKEN

The cluster has one member, the ap keyspace `default`, and the cp keyspaces `locks` and `full`, which is at
its size limit. The second gateway has a short timeout. It pauses the member, and then kills it.
"""

import http.client
import json
import subprocess
import sys
import time

import jsonschema

PORT, HASTY_PORT, TOKEN = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
KEY, RANGE = "/v1/{keyspace}/{key}", "/v1/{keyspace}/"
LINE = '{"key":"a","value":"1"}\n'
seen = set()


def send(method, target, body, headers, port):
    """A body of None sends no length. Of a watch, it returns the lines up to `synced`."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.putrequest(method, target)
    length = {} if body is None else {"Content-Length": len(body)}
    for name, value in {"Authorization": "Bearer " + TOKEN, **length, **headers}.items():
        connection.putheader(name, value)
    connection.endheaders(body.encode() if body else None)
    response, text = connection.getresponse(), b""
    while "watch" in target and response.status == 200 and b"synced" not in text:
        text += response.readline()
    text = text or response.read()
    connection.close()
    return response, text


DOCUMENT = json.loads(send("GET", "/openapi.json", None, {}, PORT)[1])


def resolved(node):
    """Replaces all references, and closes the objects, so that a field that is not described fails."""
    if isinstance(node, list):
        return [resolved(each) for each in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        _, _, kind, name = node["$ref"].split("/")
        return resolved(DOCUMENT["components"][kind][name])
    is_closed = "properties" in node and "record" not in node["properties"]
    return {name: resolved(each) for name, each in node.items()} | (
        {"additionalProperties": False} if is_closed else {})


PATHS = resolved(DOCUMENT["paths"])


def validate(value, schema):
    jsonschema.Draft202012Validator.check_schema(schema)
    jsonschema.Draft202012Validator(schema).validate(value)


def check(status, method, target, body=None, port=PORT, **headers):
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    response, text = send(method, target, body, headers, port)
    where = (method, target, response.status, text[:200])
    assert response.status == status, where
    path, _, query = target.partition("?")
    path = path if not path.startswith("/v1/") else RANGE if path.endswith("/") else KEY
    operation = PATHS[path][method.lower()]
    parameters = {each["name"] for each in operation.get("parameters", [])}
    used = {pair.partition("=")[0] for pair in query.split("&") if pair}
    used |= {name for name in headers if name.startswith(("If-", "Kv-"))}
    assert status == 400 or used <= parameters, (where, used - parameters)
    seen.update((path, method.lower(), name) for name in used | {str(status)})

    described = operation["responses"].get(str(status)) or operation["responses"]["default"]
    for name, header in described.get("headers", {}).items():
        if header.get("required") or name in response.headers:
            validate(response.headers[name], header["schema"])
    for name in response.headers:
        if name.startswith(("Kv-", "ETag", "Retry-")):
            assert name in described["headers"], (where, name)
    if "content" not in described or status == 431:
        assert not text, where
        return response.headers
    kind = response.headers.get_content_type()
    content = described["content"][kind]
    if kind in ("application/json", "text/plain"):
        validate(text.decode() if kind == "text/plain" else json.loads(text), content["schema"])
    if "x-line-schema" in content:
        assert text, where
        for line in filter(None, text.splitlines()):
            validate(json.loads(line.removeprefix(b"data: ")), content["x-line-schema"])
    return response.headers


def check_successes():
    tag = check(204, "PUT", "/v1/locks/a?ttl=1h", "1", If_None_Match="*")["ETag"]
    check(304, "GET", "/v1/locks/a", If_None_Match=tag)
    tag = check(204, "POST", "/v1/locks/a?ttl=1h", If_Match=tag)["ETag"]
    context = check(204, "PUT", "/v1/locks/a?no-expiry", "1", If_Match=tag)["Kv-Context"]
    context = check(204, "POST", "/v1/locks/a?no-expiry", Kv_Context=context)["Kv-Context"]
    context = check(204, "PUT", "/v1/locks/a", "1", Kv_Context=context)["Kv-Context"]
    check(204, "DELETE", "/v1/locks/a", Kv_Context=context)
    check(200, "POST", "/v1/locks/a?add=1&initial-ttl=1h")
    check(200, "GET", "/v1/locks/a", If_Match="*")
    check(204, "PUT", "/v1/default/%FF?w=all&strict", "\x00")
    check(204, "PUT", "/v1/default/two", "1")
    check(204, "PUT", "/v1/default/two?sibling", "2")
    check(300, "GET", "/v1/default/two?r=1&strict")
    check(200, "GET", "/v1/default/two?siblings")
    check(200, "GET", "/v1/default/two?watch&keys&warnings")
    check(200, "GET", "/v1/locks/a?watch", Accept="text/event-stream")
    check(204, "DELETE", "/v1/default/none?w=1&strict")
    for query in ("prefix", "from=a&to=z&siblings&expiry&r=1&strict", "keys&reverse", "cursor&limit=1",
                  "count", "prefix&watch&warnings"):
        check(200, "GET", "/v1/default/?" + query)
    check(200, "GET", "/v1/locks/?snapshot")
    for query in ("ttl=1h&w=1&strict", "no-expiry&sibling", "keep-expiry", "delete"):
        check(204, "POST", "/v1/default/?" + query, LINE)
    check(200, "POST", "/v1/default/?get&siblings&r=1", '{"key":"two"}')
    check(200, "POST", "/v1/locks/?txn", '{"key":"a"}\n{"key":"none"}')
    check(204, "POST", "/v1/locks/", LINE, If_Match="*")
    check(422, "POST", "/v1/locks/", LINE + "nonsense", If_None_Match="*")
    for page in ("/", "/health", "/metrics", "/openapi.json"):
        check(200, "GET", page)


DATA_REQUESTS = [("GET", "/v1/locks/a"), ("PUT", "/v1/locks/a", "1"), ("DELETE", "/v1/locks/a"),
                 ("POST", "/v1/locks/a?ttl=1h"), ("GET", "/v1/locks/?prefix"), ("POST", "/v1/locks/", LINE)]


def check_refusals():
    for method, target, *body in DATA_REQUESTS:
        check(400, method, target.replace("locks", "missing"), *body)
        check(401, method, target, *body, Authorization="Bearer wrong")
        check(403, method, target, *body, Origin="https://other.example")
        if not target.startswith("/v1/locks/?") and target != "/v1/locks/":
            check(412, method, target, *body, If_Match='"other"')
    check(401, "GET", "/metrics", Authorization="Bearer wrong")
    for page in ("/health", "/metrics"):
        check(403, "GET", page, Origin="https://other.example")
    check(404, "GET", "/v1/locks/none")
    check(404, "POST", "/v1/locks/none?ttl=1h")
    check(412, "POST", "/v1/locks/none?add=1", If_Match="*")
    check(412, "POST", "/v1/locks/?txn", '{"key":"a","if_absent":true}')
    check(411, "PUT", "/v1/locks/a")
    check(411, "POST", "/v1/locks/")
    check(413, "PUT", "/v1/locks/a", Content_Length=1 << 30)
    check(413, "POST", "/v1/locks/", Content_Length=1 << 30)
    check(431, "GET", "/health", Cookie="c=" + "x" * 14000)
    check(507, "PUT", "/v1/full/new", "1")
    check(507, "POST", "/v1/full/new?add=1")
    check(507, "POST", "/v1/full/?txn", '{"key":"new","value":"1"}')
    for number in range(9):
        check(204, "PUT", f"/v1/locks/large{number}", "x" * 1_000_000)
    check(413, "GET", "/v1/locks/?snapshot")
    cursor = check(200, "GET", "/v1/default/?cursor&limit=1")["Kv-Cursor"]
    subprocess.run(["kv-keyspace", "empty", "default", "--yes"], check=True)
    check(410, "GET", "/v1/default/?limit=1&cursor=" + cursor)


def check_outages():
    for method, target, *body in DATA_REQUESTS:
        if method != "GET":
            # A gateway sends a write only to a coordinator that has answered on this connection.
            while send("GET", "/v1/locks/none", None, {}, HASTY_PORT)[0].status != 404:
                time.sleep(0.05)
            subprocess.run(["kv-cluster", "pause", "1", "kv-coordinator"], check=True)
            check(504, method, target, *body, port=HASTY_PORT)
            subprocess.run(["kv-cluster", "resume", "1", "kv-coordinator"], check=True)
    subprocess.run(["kv-cluster", "kill", "1"], check=True)
    while send("GET", "/health", None, {}, HASTY_PORT)[0].status != 503:
        time.sleep(0.05)
    for method, target, *body in [*DATA_REQUESTS, ("GET", "/health")]:
        check(503, method, target, *body, port=HASTY_PORT)


check_successes()
check_refusals()
check_outages()
unseen = [(path, method, name)
          for path, operations in PATHS.items()
          for method, operation in operations.items() if method != "parameters"
          for name in [*operation["responses"], *(each["name"] for each in operation.get("parameters", []))]
          if name != "default" and (path, method, name) not in seen]
assert not unseen, unseen
