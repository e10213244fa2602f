"""What can be said against the variables of the role registry before anything is changed."""

import re

from typing import Any, Callable, Dict, List

# HOST or HOST:PORT, as in the name of an image. An IPv6 address stands in brackets.
ADDRESS = re.compile(r"(?:[A-Za-z0-9](?:[A-Za-z0-9.-]{0,251}[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(?::([0-9]{1,5}))?")

PROVIDERS = ("dtr", "distribution", "external", "none")


def is_place(address: str) -> bool:
    """Tells whether an engine can look for a registry there."""
    found = ADDRESS.fullmatch(address)
    return found is not None and 1 <= int(found.group(1) or 443) <= 65535


def registry_problems(
    settings: Dict[str, str], ca_file: str = "", has_password: bool = False, provider: str = "dtr"
) -> List[Dict[str, str]]:
    """Entries for `clusterctl_problems`."""
    found = []

    def problem(code: str, message: str, hint: str) -> None:
        found.append({"service": "registry", "code": code, "message": message, "hint": hint})

    if provider not in PROVIDERS:
        problem(
            "registry_provider", "registry_provider %r is not known" % provider, "one of: %s" % ", ".join(PROVIDERS)
        )
    address, authority = settings["address"], settings["authority"]
    if address and not is_place(address):
        problem(
            "registry_address",
            "registry_address %r is no address of a registry" % address,
            "write it like registry.example.com:5000, without https://",
        )
    if ca_file and "-----BEGIN CERTIFICATE-----" not in authority:
        problem(
            "registry_authority",
            "registry_ca_file %s %s" % (ca_file, "holds no certificate" if authority else "is not there, or is empty"),
            "name a file on the control host that holds the authority's certificate (PEM)",
        )
    if bool(settings["username"]) != has_password:
        problem(
            "registry_credentials",
            "registry_username and registry_password are only used together",
            "set both or neither",
        )
    return found


class FilterModule:
    """The filters of the role."""

    def filters(self) -> Dict[str, Callable[..., Any]]:
        """Their names."""
        return {"registry_problems": registry_problems}
