"""Packs a program of the role swarm that runs on a node for longer than a module does."""

import base64
import io
import pathlib
import zipfile

from clusterctl_bundle import payload

FOLDERS = (payload.TOP / "roles/swarm/module_utils", payload.TOP / "playbooks/plugins/module_utils")


def packed(main: str) -> str:
    """Returns the helper of this name and what it imports as a zip archive that Python can run, in base64."""
    files = {"ansible/module_utils/common/text/converters.py": "to_native = str\n"}
    pending = {"__main__.py": main}
    while pending:
        path, name = pending.popitem()
        if path not in files:
            files[path] = next(
                one for folder in FOLDERS for one in folder.glob(name.replace(".", "/") + ".py")
            ).read_text(encoding="utf-8")
            pending.update(
                {
                    "ansible/module_utils/%s.py" % one.replace(".", "/"): one
                    for one in payload.IMPORT.findall(files[path])
                }
            )
    files.update(
        {str(folder / "__init__.py"): "" for path in files for folder in list(pathlib.PurePath(path).parents)[:-1]}
    )
    archive_bytes = io.BytesIO()
    with zipfile.ZipFile(archive_bytes, "w") as archive:
        for path, text in files.items():
            archive.writestr(path, text)
    return base64.b64encode(archive_bytes.getvalue()).decode()
