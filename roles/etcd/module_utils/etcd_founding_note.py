"""The note that a member's data comes from a founding that has not been seen to succeed.

Only such data is ever discarded for a new cluster.
"""

import os

from typing import Any, Dict

from ansible.module_utils.clusterctl_notes import read_note, write_note

FOLDER = "/var/lib/clusterctl-node"


class FoundingNote:
    def __init__(self, unit: str) -> None:
        self.path = os.path.join(FOLDER, unit + "-founding.json")

    def read(self) -> Dict[str, Any]:
        """Returns {id, token, members}, or {} without a note."""
        return read_note(self.path)

    def write(self, founding: Dict[str, Any]) -> None:
        write_note(self.path, founding, durable=True)

    def remove(self) -> None:
        if os.path.exists(self.path):
            self.write({})  # The unlink alone could be undone by a power cut.
            os.unlink(self.path)
