"""A small git repository with copies of the project's own files, in which tests plant faults for the real checks."""

import os
import pathlib
import shutil
import subprocess

TOP = pathlib.Path(__file__).resolve().parents[2]


class SmallTree:
    def __init__(self, top, copied, written=None):
        """`copied` holds git pathspecs of the project's files, and `written` maps further names to their text."""
        self.top = top
        names = subprocess.check_output(
            ["git", "ls-files", "-zco", "--exclude-standard", "--", ".gitignore", *copied], cwd=TOP, text=True
        )
        for name in names.split("\0"):
            if (TOP / name).is_file() or (TOP / name).is_symlink():
                (top / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(TOP / name, top / name, follow_symlinks=False)
        for name, text in (written or {}).items():
            self.append(name, text)
        self.passes("git", "init", "-q")
        self.commit()
        self.passes("git", "tag", "good")

    def append(self, name, text):
        (self.top / name).parent.mkdir(parents=True, exist_ok=True)
        with open(self.top / name, "a") as file:
            file.write(text)

    def replace(self, name, old, new):
        text = (self.top / name).read_text()
        assert old in text
        (self.top / name).write_text(text.replace(old, new))

    def commit(self):
        self.passes("git", "add", "-A")
        self.passes("git", "-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-qm", "Test")

    def reset(self):
        """Removes the planted faults, and keeps the caches in build/."""
        self.passes("git", "reset", "-q", "--hard", "good")
        self.passes("git", "clean", "-qfd")
        return self

    def run(self, *command):
        variables = {"PATH": os.environ["PATH"], "LANG": "C.UTF-8", "HOME": str(self.top / ".cache")}
        return subprocess.run(
            command,
            cwd=self.top,
            env=variables,
            text=True,
            errors="replace",
            timeout=600,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )

    def passes(self, *command):
        done = self.run(*command)
        assert done.returncode == 0, done.stdout
        return done.stdout

    def fails(self, *command):
        done = self.run(*command)
        assert done.returncode != 0, done.stdout
        return done.stdout
