"""Reads and writes single ConfigMaps and Secrets through the Kubernetes API."""

import http.client
import json
import os
import ssl
from pathlib import Path
from typing import Any

from pod import Failure

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")


def request(method: str, kind: str, name: str, query: str = "", body: object = None) -> dict[str, Any] | None:
    """Returns the object, or `None` if a GET does not find it."""
    try:
        path = f"/api/v1/namespaces/{(ACCOUNT / 'namespace').read_text()}/{kind.lower()}s/{name}{query}"
        headers = {
            "Authorization": f"Bearer {(ACCOUNT / 'token').read_text()}",
            "Content-Type": "application/apply-patch+yaml",
        }
        connection = http.client.HTTPSConnection(
            os.environ["KUBERNETES_SERVICE_HOST"], int(os.environ["KUBERNETES_SERVICE_PORT"]), timeout=5,
            context=ssl.create_default_context(cafile=ACCOUNT / "ca.crt"))
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        found = dict(json.load(response))
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise Failure(f"cannot reach the Kubernetes API for the {kind} {name}: {error}") from error
    if response.status == 404 and method == "GET":
        return None
    if response.status >= 300:
        raise Failure(f"the Kubernetes API rejected a request for the {kind} {name}: {found.get('message')}")
    return found


def read(kind: str, name: str) -> dict[str, str] | None:
    """Returns the object's data, or `None` if it does not exist."""
    found = request("GET", kind, name)
    return None if found is None else dict(found.get("data", {}))


def apply(kind: str, name: str, data: dict[str, str], writer: str) -> None:
    """Sets some keys, and creates the object if necessary. Unlike a POST, a Role can limit this to one name."""
    body = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "data": data}
    request("PATCH", kind, name, f"?fieldManager={writer}", body)
