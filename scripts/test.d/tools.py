"""Installs the programs that parts of the full tier need and Debian does not have.

They come from conda-forge, into build/tools.
"""

import os
import pathlib
import shutil
import subprocess

# SeaweedFS 4.12 to 4.20 keep a processor busy while they are idle.
PACKAGES = {"weed": "seaweedfs=4.09"}


def provide(program: str) -> str:
    """Puts the program on the PATH. Returns what went wrong, or an empty string."""
    if shutil.which(program):
        return ""
    package = PACKAGES[program]
    folder = pathlib.Path("build/tools", package.replace("=", "-")).absolute()
    if not (folder / "bin" / program).exists():
        if not shutil.which("micromamba"):
            return (
                f"{program} is missing; put it on the PATH, or install micromamba, which fetches {package} from"
                " conda-forge"
            )
        shutil.rmtree(folder, ignore_errors=True)  # An interrupted installation may have left it.
        subprocess.run(
            ["micromamba", "create", "-qy", "-p", folder, "--override-channels", "-c", "conda-forge", package],
            stdin=subprocess.DEVNULL,
        )
    os.environ["PATH"] += f":{folder}/bin"  # It comes last, so that its other programs replace none of Debian's.
    return "" if shutil.which(program) else f"micromamba could not install {package}; put {program} on the PATH"
