"""The inside of a snapshot: the folder `parts`, whose files in the order of their names are a tar archive of the
volume, and `index.json`, which has their checksums and what tells the node that they are still right.
"""

import bisect
import hashlib
import json
import os
import re

from typing import Dict, Iterator, List, NamedTuple, Tuple

from clusterctl_volumes.processes import Item

INDEX = "index.json"
END_KEY, END = "fff00end", bytes(1024)  # tar's mark for the end comes after each key of a node.
KEY = re.compile(r"(?!fff)[0-9a-f]{27}(0[0-9a-f]{6}|1[0-9a-f]{32})")
FOLDER_KEY = 27  # So much of a key stands for the folder.
MOST_PATTERNS, FIRST_WINDOW = 1000, 128 << 20

Position = Tuple[str, int]  # the key of a unit, and the number of the part within it


class Part(NamedTuple):
    checksum: str
    size: int
    batch: str  # It ends the name of the file, so a name always stands for the same content.


def checksum_of(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()[:32]


def path_of(position: Position, part: Part) -> str:
    """restic keeps the entries of a folder in one piece, so a file with many parts has folders of its own."""
    key, number = position
    within = "%02x" % number if number < 16 else "x%06x/%03x" % divmod(number, 4096)
    return "parts/%s/%s-%s.%s" % (key[:5], key[5:], within, part.batch)


class Index(NamedTuple):
    parts: Dict[Position, Part]
    proofs: Dict[str, str]
    folders: Item  # by their key, the path in Latin-1 and a number of the node's
    has_links: bool

    @classmethod
    def parse(cls, text: bytes) -> "Index":
        found = json.loads(text)
        parts = {(key, number): Part(*rest) for key, number, *rest in found["parts"]}
        return cls(parts, found["proofs"], found["folders"], found["has_links"])

    def text(self) -> bytes:
        parts = [[*position, *part] for position, part in sorted(self.parts.items())]
        whole = {"v": 1, "parts": parts, "proofs": self.proofs, "folders": self.folders, "has_links": self.has_links}
        return json.dumps(whole, sort_keys=True, separators=(",", ":")).encode()

    def for_the_node(self) -> Item:
        sums: Dict[str, Dict[str, str]] = {}
        for (key, number), part in self.parts.items():
            sums.setdefault(key, {})[str(number)] = part.checksum
        return {"sums": sums, "proofs": self.proofs, "folders": self.folders}

    def needed_for(self, path: str) -> List[Position]:
        """Returns the parts that have this file or folder, and some more. A second name of a file may need any part."""
        if not path or self.has_links:
            return sorted(self.parts)
        whole = os.fsencode("./" + path).decode("latin-1")
        parent, _slash, name = whole.rpartition("/")
        starts = {key for key, (folder, _bits) in self.folders.items() if (folder + "/").startswith(whole + "/")}
        beside = tuple(
            key + kind
            for key, (folder, _bits) in self.folders.items()
            if folder == parent
            for kind in ("0", "1" + checksum_of(name.encode("latin-1")))
        )
        above = [key for key, (folder, _bits) in self.folders.items() if whole.startswith(folder + "/")]
        beside += tuple(key + "0000000" for key in above)  # That unit begins with the folder itself.
        return sorted(
            one for one in self.parts if one[0][:FOLDER_KEY] in starts or one[0].startswith((*beside, END_KEY))
        )

    def patterns_for(self, positions: List[Position]) -> List[str]:
        """Returns few patterns of restic that match these parts and no other."""
        wanted = set(positions)
        others = sorted(path_of(*pair) for pair in self.parts.items() if pair[0] not in wanted)
        starts: List[str] = []
        for path in (path_of(one, self.parts[one]) for one in positions):
            if not starts or not path.startswith(starts[-1]):
                place = bisect.bisect(others, path)
                shared = [len(os.path.commonprefix([path, one])) for one in others[max(place - 1, 0) : place + 1]]
                starts.append(path[: max(shared, default=0) + 1])
        return ["/%s*" % one for one in starts]

    def windows(self, positions: List[Position], largest: int) -> Iterator[Tuple[List[Position], List[str]]]:
        """Divides the parts into runs, each with its patterns. They grow to about `largest` bytes."""

        def with_patterns(some: List[Position]) -> Iterator[Tuple[List[Position], List[str]]]:
            patterns = self.patterns_for(some)
            if len(patterns) <= MOST_PATTERNS:
                yield some, patterns
            else:
                yield from with_patterns(some[: len(some) // 2])
                yield from with_patterns(some[len(some) // 2 :])

        start, size = 0, min(FIRST_WINDOW, largest)
        room = size
        for end, position in enumerate(positions, 1):
            room -= max(self.parts[position].size, 4096)
            if room <= 0 or end == len(positions):
                yield from with_patterns(positions[start:end])
                size = min(4 * size, largest)
                start, room = end, size
