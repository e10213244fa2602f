"""A release deletes the home of the controller's account only if it holds nothing of the owner."""

import shutil

import pytest

from ansible.module_utils.base_access import Access


@pytest.mark.parametrize(
    "change",
    [
        lambda home: (home / ".bashrc").write_text("edited"),
        lambda home: (home / "notes").touch(),
        lambda home: (home / "link").symlink_to(home.parent),
    ],
    ids=["edited file", "new file", "link to a folder"],
)
def test_a_change_by_the_owner_keeps_the_home(tmp_path, change):
    access = Access(None, "clusterctl", [], "")
    access.home = str(shutil.copytree("/etc/skel", tmp_path / "home"))
    assert not access.has_other_files()
    change(tmp_path / "home")
    assert access.has_other_files()
