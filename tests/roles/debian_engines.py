"""Downloads the Docker engine of any Debian release from the host's own mirror, and unpacks it.

The host's lists and packages stay as they are.
"""

import re
import subprocess

RELEASES = {"20.10": "bookworm", "26.1": "trixie", "28": "forky"}
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"


def mirror():
    found = subprocess.check_output(
        ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", "Label: Debian"], text=True
    ).split()
    assert found, "apt knows no mirror of Debian: run apt-get update"
    return found[0]


def unpack_packages(release, folder, *names):
    """apt verifies the signature of the lists and the checksums of the packages."""
    (folder / "lists/partial").mkdir(parents=True)
    (folder / "sources.list").write_text(f"deb [signed-by={KEYRING} target=Packages] {mirror()} {release} main\n")
    options = {
        "Dir::Etc::SourceList": folder / "sources.list",
        "Dir::Etc::SourceParts": "/dev/null",
        "Dir::State::Lists": folder / "lists",
        "Dir::State::status": "/dev/null",
        "Dir::Cache": folder,
        "APT::Default-Release": release,
        "APT::Update::Error-Mode": "any",
        "Acquire::AllowInsecureRepositories": "false",
        "APT::Get::AllowUnauthenticated": "false",
    }
    # The host's hooks would work on the host's own caches.
    (folder / "apt.conf").write_text(
        "#clear APT::Update;\n" + "".join(f'{name} "{value}";\n' for name, value in options.items())
    )
    for command in (["update"], ["download", *names]):
        subprocess.run(["apt-get", "-qq", "-c", folder / "apt.conf", *command], cwd=folder, check=True, timeout=900)
    for package in folder.glob("*.deb"):
        subprocess.run(["dpkg-deb", "-x", package, folder], check=True)


def unpack(version, folder):
    """Returns the folders with the programs, as a value for PATH."""
    unpack_packages(RELEASES[version], folder, "docker.io", "containerd")
    found = re.search(r"\d[\d.]+", subprocess.check_output([folder / "usr/sbin/dockerd", "--version"], text=True))[0]
    assert found.startswith(
        version + "."
    ), f"{RELEASES[version]} now has Docker {found}: see docs/dev/decisions/swarm.md"
    return f"{folder}/usr/sbin:{folder}/usr/bin:{folder}/usr/libexec/docker"
