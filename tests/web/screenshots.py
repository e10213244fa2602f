"""Takes screenshots of a daemon's page, on a laptop and on a phone, light and dark.

Usage: screenshots.py URL FOLDER [VIEW]... <TOKEN
A VIEW is an address such as /jobs/last. It does not check the daemon's certificate, so it is only for labs.
"""

import base64
import pathlib
import re
import sys
import urllib.parse

from browser import Page, start_browser

VIEWS = ("/", "/workloads", "/patching", "/jobs/last")
TALLEST = 2600


def save_views(page, folder, views=VIEWS):
    folder.mkdir(parents=True, exist_ok=True)
    page.run("document.documentElement.style.scrollbarWidth = 'none'")
    for view in views:
        page.go("/account")
        page.go(view)
        page.find("main h1")
        page.lacks("[aria-busy]")
        name = "-".join(re.findall(r"\w+", view)[:3]) or "overview"
        for width in (1360, 390):
            page.emulate(width)
            height = 900 if "do=" in view else min(TALLEST, page.run("return document.documentElement.scrollHeight"))
            for scheme in ("light", "dark"):
                page.emulate(width, scheme, height)
                image = page.driver.execute_cdp_cmd("Page.captureScreenshot", {})["data"]
                (folder / f"{name}-{width}-{scheme}.png").write_bytes(base64.b64decode(image))


def main(url, folder, *views):
    with start_browser(urllib.parse.urlsplit(url).hostname, ["--ignore-certificate-errors"]) as driver:
        save_views(
            Page(driver).open(None, token=sys.stdin.read().strip(), base=url.rstrip("/") + "/"),
            pathlib.Path(folder),
            views or VIEWS,
        )


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    main(sys.argv[1], sys.argv[2], *sys.argv[3:])
