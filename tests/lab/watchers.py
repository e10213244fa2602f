"""Watches a controller's health through the command line, the page, the metrics and a webhook, and notes when each
first names a fault.
"""

import re
import subprocess
import sys
import time

import yaml

from product import ROOT

sys.path += [str(ROOT / "tests" / "web"), str(ROOT / "tests" / "api")]

from browser import Page, start_browser  # pylint: disable=wrong-import-position,wrong-import-order
from test_notifications import SECRET, Receiver  # pylint: disable=wrong-import-position,wrong-import-order


class Watchers:
    def __init__(self, controller):
        """Gives a controller that has not started yet a webhook and a port for the page."""
        self.c, self.receiver, self.driver = controller, Receiver(), start_browser()
        self.page = Page(self.driver)
        secret = controller.directory / "webhook"
        secret.write_text(SECRET)
        secret.chmod(0o600)
        config = yaml.safe_load(controller.config.read_text())
        config["listen"]["tcp"] = "127.0.0.1:0"
        config["notifications"] = [{"url": self.receiver.url, "secret_file": str(secret)}]
        controller.config.write_text(yaml.safe_dump(config))

    def open_page(self):
        port = self.c.until(
            lambda: re.findall(r"listening on \S*127\.0\.0\.1:(\d+)", self.c.log.read_text()), 30, "the port"
        )[-1]
        self.page.open(None, token=(self.c.state / "token").read_text().strip(), base=f"http://127.0.0.1:{port}/")

    def end(self):
        self.driver.quit()
        self.receiver.end()

    def health(self):
        return self.c.rest("GET", "/v1/health", status=200)

    def incidents(self):
        return [one["json"] for one in self.receiver.accepted() if "incident" in one["json"]["event"]]

    def seconds_until_named(self, code, title, began, limit):
        """Returns the seconds since `began` for each of the four ways."""
        told = len(self.incidents())
        ways = {
            "command line": lambda: code in self.c.cli("health", code=None).stdout,
            "page": lambda: any(title in text.lower() for text in self.page.texts("main")),
            "metric": lambda: re.search(
                r'^clusterctl_health_check\{code="%s",state="cause"\} [1-9]' % code,
                self.c.rest("GET", "/metrics"),
                re.M,
            ),
            "webhook": lambda: any(title in one["event"]["message"] for one in self.incidents()[told:]),
        }
        seconds = {}
        while len(seconds) < len(ways):
            assert (
                time.monotonic() < began + limit
            ), f"only {seconds} have named {code}: {self.health()} {self.incidents()[told:]}"
            seconds.update(
                {
                    way: round(time.monotonic() - began)
                    for way, names_it in ways.items()
                    if way not in seconds and names_it()
                }
            )
            time.sleep(1)
        return seconds

    def run_command(self, command):
        """Runs a cure as it is printed, through a shell."""
        words = subprocess.check_output(["sh", "-c", "printf '%s\\n' " + command], text=True).splitlines()
        return self.c.cli(*words[1:], *(["--yes"] if words[2] == "update" else []))

    def wait_until_well(self):
        """Waits until the verdict is ok and the receiver has heard of the end of each incident."""

        def is_well():
            last = {one["event"]["incident"]: one["event"]["type"] for one in self.incidents()}
            return self.health()["verdict"] == "ok" and "health.raised" not in last.values()

        try:
            self.c.until(is_well, 240, "all to be well")
        except AssertionError as error:
            raise AssertionError(self.c.cli("health", code=None).stdout) from error
