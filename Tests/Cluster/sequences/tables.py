"""Lists the operations of every API, from the product's own tables.

An operation is named by its API and its row, such as `admin POST assets`, `ws order.place` or `fix D`.
"""

import re

from castle import ROOT


def source(name):
    """Returns the Swift file with this name, without comments."""
    (path,) = (ROOT / "Sources").rglob(f"{name}.swift")
    return re.sub(r"(?m)^ *//.*", "", path.read_text())


def routes(name):
    """Reads a table in which each HTTP method is followed by a path. Fails on a row of any other form."""
    table = source(name).replace("OpenIDRegistration.returnPath", '"openid/return"')
    table = table.replace("AdminAPI.uploadRoute", '"bank/statements"')
    rows = re.findall(r'"([A-Z]+)"(?:,\s*(?:path: )?"([^"]+)")?', table)
    assert all(path for _, path in rows), f"{name}.swift has a route whose path is not a string literal"
    return [f"{method} {path}" for method, path in rows]


def cases(name, enum):
    """Returns the raw values of an enum's cases, or their names if they have none."""
    indent, body = re.search(rf"(?ms)^( *)[a-z ]*enum {enum}\b(.*?)^\1}}", source(name)).groups()
    return [raw or case for case, raw in re.findall(rf'(?m)^{indent}  case (\w+)(?: = "(.+)")?', body)]


def rest_routes(description):
    """Returns the parameters of each REST route, and the routes that need a signature.

    OpenAPITests checks that the description lists exactly the routes of the table.
    """
    rows = {
        f"{method.upper()} {path}": row for path, own in description["paths"].items() for method, row in own.items()}
    return (
        {route: [one for one in row["parameters"] if "name" in one] for route, row in rows.items()},
        {route for route, row in rows.items() if any("signature" in scheme for scheme in row["security"])})


def websocket_methods():
    table = source("MethodTable")
    unsupported = re.search(r"let unsupported = \[(.*?)\]", table, re.S)[1]
    return re.findall(r'(?:\(\s*|name: )"([\w.]+)"', table) + re.findall(r'"(.+?)"', unsupported)


def websocket_equivalents():
    """Maps REST routes to the WebSocket API methods with the same endpoint."""
    methods = {endpoint: name for name, endpoint in re.findall(r'\("([\w.]+)", \.(\w+)\)', source("MethodTable"))}
    rows = re.findall(r'"([A-Z]+)", "(.+?)",\s+\.(\w+)', source("RouteTable"))
    return {f"{method} {path}": methods[endpoint] for method, path, endpoint in rows if endpoint in methods}


ADMIN, CUSTOMER, EQUIVALENTS = routes("AdminRoutes"), routes("CustomerRoute"), websocket_equivalents()


def operations(rest):
    # The description omits a row that matches all other methods.
    wildcards = [f"PATCH {path}" for path in re.findall(r'"\*", "(.+?)"', source("RouteTable"))]
    tables = {
        "admin": ADMIN, "customer": CUSTOMER, "rest": [*rest, *wildcards], "ws": websocket_methods(),
        "control": cases("StreamRequest", "Method"), "stream": cases("StreamName", "Kind"),
        "fix": cases("Layout", "MessageType")}
    return {f"{api} {row}" for api, rows in tables.items() for row in rows}
