"""Reads the statistics of haproxy."""

import contextlib
import http.client

from typing import List, NamedTuple, Optional


class Row(NamedTuple):
    section: str
    server: str  # or FRONTEND, or BACKEND for all servers of the section
    connections: int
    state: str


def rows_in(text: str) -> List[Row]:
    lines = [line.split(",") for line in text.splitlines() if not line.startswith("#")]
    return [
        Row(fields[0], fields[1], int(fields[4]) if fields[4].isdecimal() else 0, fields[17])
        for fields in lines
        if len(fields) > 17
    ]


def statistics(address: str, port: int, seconds: float) -> Optional[List[Row]]:
    """Returns None if haproxy does not answer."""
    with contextlib.suppress(OSError, ValueError, OverflowError, http.client.HTTPException), contextlib.closing(
        http.client.HTTPConnection(address, port, timeout=seconds)
    ) as connection:
        connection.request("GET", "/;csv")
        answer = connection.getresponse()
        if answer.status == 200:
            return rows_in(answer.read().decode(errors="replace"))
    return None
