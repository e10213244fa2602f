"""axe finds nothing in any view, and no view is wider than the window."""

import pytest

from browser import WEB
from looking import WORKLOADS

VIEWS = {
    "/nodes": ".row",
    "/": ".problems",
    "/nodes?as=racks": ".cell",
    "/nodes/w1": "dl",
    "/jobs": ".jobs",
    "/jobs/last": ".line",
    "/events": ".events",
    "/?do=reboot&nodes=m1": ".quorum",
    "/?do=maintenance-enter&nodes=m1,m2": ".refusal",
    "/?do=accept&nodes=spare": ".keys",
    "/workloads": ".workloads",
    "/workloads/db": ".tasks",
    "/workloads?do=disk&nodes=w1": ".largest",
    "/backups": "section",
    "/patching": ".cards",
    "/controllers": "section",
    "/hardware": "section",
    "/audit?as=verified": ".cure",
    "/account": ".flag",
}


def faults(page):
    return page.run(
        """return axe.run({resultTypes: ["violations"], preload: false}).then(({violations}) => [
        ...violations.map(one => `${one.id}: ${one.nodes[0].html} ${one.nodes[0].failureSummary}`),
        ...(document.documentElement.scrollWidth > innerWidth ? ["too wide"] : [])])"""
    )


@pytest.mark.parametrize(
    "width, scheme",
    [
        (390, "dark"),
        *(pytest.param(*view, marks=pytest.mark.full) for view in ((1440, "light"), (1440, "dark"), (390, "light"))),
    ],
)
def test_axe_finds_nothing(page, watched, width, scheme):
    watched.double.orders(
        site="fail-host:w1:docker:no space left on device", quick=["clock:w2:300"], workloads=WORKLOADS
    )
    watched.wait(watched.submit("update", nodes=["w1"])["id"], "failed")
    page.open(watched).emulate(width, scheme)
    page.find(".group input").send_keys(" ")
    page.run((WEB / "node_modules/axe-core/axe.min.js").read_text())
    found = []
    for where, selector in VIEWS.items():
        page.go(where)
        page.find(selector)
        found += [f"{where}: {fault}" for fault in faults(page)]
    page.click("Sign out")
    page.find(".sign")
    found += faults(page)
    assert not found, "\n".join(found)
