"""Splits a file of trusted authorities, in which the newest one comes first."""

import re

from typing import List


def certificates_in(text: str) -> List[str]:
    return [block + "\n" for block in re.findall(r"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----", text)]
