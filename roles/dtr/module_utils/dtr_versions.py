"""Versions of DTR, which is called MSR from 2.9 on: what follows on what, and how the images are called."""

from typing import Tuple

from ansible.module_utils.clusterctl_steps import Version, parsed, step_problem

OLDEST, TOO_NEW = (2, 4, 0), (3, 0, 0)
# Since when images have which name. The newest row that a version reaches counts.
REPOSITORIES = (
    (OLDEST, "docker/dtr"),
    ((2, 6, 15), "mirantis/dtr"),
    ((2, 7, 0), "docker/dtr"),
    ((2, 7, 8), "mirantis/dtr"),
    ((2, 8, 0), "docker/dtr"),
    ((2, 8, 2), "mirantis/dtr"),
    ((2, 10, 0), "registry.mirantis.com/msr/dtr"),
)
# (DTR, the oldest UCP that it works with). Pairs that no document names are not judged.
LEAST_UCP = ((OLDEST, (2, 2, 0)), ((2, 7, 0), (3, 2, 0)), ((2, 10, 0), (3, 6, 0)))


def known(text: str) -> Version:
    """The numbers of a version; the oldest one for a text that is none, such as the tag `latest`."""
    return parsed(text) or OLDEST


def default_image(text: str) -> str:
    """The vendor's name of the image, without its tag."""
    return [name for since, name in REPOSITORIES if since <= max(known(text), OLDEST)][-1]


def unsupported(text: str) -> str:
    """Why the role does not install a version, or ""."""
    version = parsed(text)
    if version is None:
        return "dtr_version is %r" % text if text else "dtr_version is not set"
    if not OLDEST <= version < TOO_NEW:
        return "DTR %s cannot be installed: this role knows the versions from %d.%d on, and MSR 2" % (
            (text,) + OLDEST[:2]
        )
    return ""


def forbidden_step(running: str, wanted: str) -> Tuple[str, str]:
    """(why an upgrade is not possible, what to do), or ("", "")."""
    return step_problem("DTR", known(running), known(wanted), {})


def ucp_too_old(text: str, ucp: str) -> str:
    """Why DTR does not go with UCP, or ""."""
    least = [oldest for since, oldest in LEAST_UCP if since <= known(text)][-1:]
    if not least or not parsed(ucp) or known(ucp) >= least[0]:
        return ""
    return "DTR %s needs UCP %d.%d or later, and ucp_version is %s" % ((text,) + least[0][:2] + (ucp,))
