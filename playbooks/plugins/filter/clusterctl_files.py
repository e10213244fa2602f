"""Files on the control host that are for nodes: packages, and the archives of images that belong to a version of a
product.
"""

import os
import re

from typing import Any, Callable, Dict, List, Sequence, Union

SUFFIXES = (".tar", ".tar.gz", ".tgz", ".tar.xz", ".tar.bz2")
OTHER_PLATFORMS = re.compile(r"(^|[^a-z0-9])(win|windows|s390x)([^a-z0-9]|$)")


def fits(name: str, products: Sequence[str], version: str) -> bool:
    """ucp_images_3.2.8.tar.gz is an archive of UCP 3.2.8. Those for Windows and mainframes are left out."""
    name = name.lower()
    product = re.search(r"(^|[^a-z0-9])(%s)([^a-z0-9]|$)" % "|".join(map(re.escape, products)), name)
    return bool(
        product and re.search(r"(?<![\d.])%s(?!\.?\d)" % re.escape(version), name) and not OTHER_PLATFORMS.search(name)
    )


def clusterctl_files(places: Union[str, Sequence[str], None], suffixes: Sequence[str]) -> List[str]:
    """Paths of the files in `places`, which are folders or files. A place that is not there holds nothing."""
    found: List[str] = []
    for place in [places] if isinstance(places, str) else places or []:
        inside = [os.path.join(place, name) for name in sorted(os.listdir(place))] if os.path.isdir(place) else [place]
        found += [path for path in inside if path.endswith(tuple(suffixes)) and os.path.isfile(path)]
    return list(dict.fromkeys(found))


def clusterctl_archives(places: Union[str, Sequence[str], None], products: Sequence[str], version: str) -> List[str]:
    """Paths of the archives in `places` that hold this version of a product."""
    return [
        path
        for path in clusterctl_files(places, SUFFIXES)
        if version and fits(os.path.basename(path), products, version)
    ]


class FilterModule:
    def filters(self) -> Dict[str, Callable[..., Any]]:
        return {"clusterctl_files": clusterctl_files, "clusterctl_archives": clusterctl_archives}
