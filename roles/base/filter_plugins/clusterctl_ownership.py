"""Filters that tell the module clusterctl_ownership what the control host knows."""

import pathlib

from typing import Any, Callable, Dict, List, Mapping


def base_addresses(host: str, hostvars: Mapping[str, Any]) -> List[str]:
    """Returns the addresses under which a swarm may know the host."""
    known = hostvars[host] if host in hostvars else {}
    return sorted(
        {
            str(address)
            for address in (known.get("ansible_host"), (known.get("clusterctl_node") or {}).get("address"))
            if address
        }
    )


def base_certificate(path: str) -> str:
    """Returns the text of a certificate on the control host, or "" if there is none yet."""
    try:
        return pathlib.Path(path).read_text(encoding="ascii")
    except (OSError, ValueError):
        return ""


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"base_addresses": base_addresses, "base_certificate": base_certificate}
