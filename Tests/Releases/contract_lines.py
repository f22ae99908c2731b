"""Reads the contract list, and turns responses into its lines."""

import pathlib
import re

LIST = pathlib.Path(__file__).with_name("contract.txt")


def recorded(prefix):
    """Returns the rest of each line of the list that starts with these words."""
    return [line.removeprefix(f"{prefix} ") for line in LIST.read_text().splitlines() if line.startswith(f"{prefix} ")]


def keys(answer, place=""):
    """Yields the keys of a JSON value, including those of nested objects."""
    if isinstance(answer, dict):
        for name, value in answer.items():
            yield f"{place}{name}"
            yield from keys(value, f"{place}{name}.")
    elif isinstance(answer, list):
        for value in answer:
            yield from keys(value, place)


def with_keys(item, answer):
    """Returns the line of an item, and one line for each key of its JSON value."""
    return {item, *(f"{item}: {key}" for key in keys(answer))}


def fields(route, body):
    """Returns a line for each field of an accepted request. The nodes reject a body with an unknown field."""
    return {f"{route} <- {key}" for key in keys(body)}


def only_fields(route, body):
    """Returns the line for an accepted request that omits optional fields, which must stay optional."""
    return f"{route} <- only {', '.join(sorted(body))}"


def metrics(names):
    """Returns a line for each sample. Labels whose values depend on the cluster keep only their names."""
    varying = r'\b(le|peer|role|state|version|asset|network|wallet)="[^"]*"'
    return {"metric " + re.sub(varying, r"\1", name) for name in names}
