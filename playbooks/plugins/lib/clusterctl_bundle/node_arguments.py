"""Checks a module's arguments on the node.

It accepts only the plain cases; Ansible decides the others and words their errors.
"""

import os

from typing import Any, Dict, List

KNOWN_KEYS = {"type", "default", "required", "choices", "elements", "options", "apply_defaults", "no_log"}
# For each declared type: the Python types that are accepted, and their conversion.
CONVERSIONS: Dict[str, Any] = {
    "str": ((str,), str),
    "path": ((str,), lambda text: os.path.expanduser(os.path.expandvars(text))),
    "int": ((int, str), int),
    "float": ((int, float, str), float),
    "bool": ((bool,), bool),
    "list": ((list,), list),
    "dict": ((dict,), dict),
}


class Declined(BaseException):
    """The module has done nothing yet and has to be run by Ansible."""


def converted(value: Any, kind: str, option: Dict[str, Any], secrets: List[str]) -> Any:
    accepted, convert = CONVERSIONS.get(kind, ((), None))
    if type(value) not in accepted:  # isinstance would take True for a number.
        raise Declined()
    try:
        value = convert(value)
    except ValueError as error:
        raise Declined() from error
    if kind == "list" and option.get("elements"):
        return [converted(item, option["elements"], dict(option, elements=None), secrets) for item in value]
    if kind == "dict" and "options" in option:
        return validated(option["options"], value, secrets)
    return value


def validated(spec: Dict[str, Any], given: Dict[str, Any], secrets: List[str]) -> Dict[str, Any]:
    """Returns the arguments with their defaults, and appends the values of `no_log` options to `secrets`."""
    if set(given) - set(spec) or None in given.values():
        raise Declined()
    params = {}
    for name, option in spec.items():
        value = given.get(name, option.get("default", {} if option.get("apply_defaults") else None))
        if set(option) - KNOWN_KEYS or (value is None and option.get("required")):
            raise Declined()
        if value is not None:
            value = converted(value, option.get("type", "str"), option, secrets)
            if value not in option.get("choices", [value]):
                raise Declined()
        if value and option.get("no_log"):
            if not isinstance(value, str):
                raise Declined()
            secrets.append(value)
        params[name] = value
    return params
