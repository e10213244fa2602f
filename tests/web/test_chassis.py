"""The racks draw blades by chassis and slot, and a shared chassis has its cure on the page."""

from typing import Any

BLADES = {
    "m1": ("FOX1", "4"),
    "m2": ("FOX1", "1"),
    "m3": ("FOX2", "2"),
    "w1": ("FOX3", "1"),
    "w2": ("Not Specified", ""),
    "spare": ("FOX4", "3"),
}
FRONTS = """return [...document.querySelectorAll('.elevation li')].map(shelf => [...shelf.children].map(part => part.textContent))"""


def test_blades_are_drawn_in_their_chassis_and_slot(page: Any, watched: Any) -> None:
    watched.double.orders(
        hardware={name: {"chassis": chassis, "slot": slot} for name, (chassis, slot) in BLADES.items()}
    )
    watched.wait(watched.submit("check", nodes=list(BLADES))["id"], "succeeded")
    page.open(watched, "/nodes?as=racks").shows("FOX4", ".loose")
    assert page.run(FRONTS) == [
        ["3", "FOX2", "", "m3"],
        ["1", "FOX1", "m2", "", "", "m1"],
        ["2", "w2"],
        ["1", "FOX3", "w1"],
        ["", "FOX4", "", "", "spare"],
    ]
    assert page.texts(".cell.warning") == ["m2", "m1"]
    first, fourth = (page.find(f"[data-node={name}]").rect for name in ("m2", "m1"))
    assert fourth["x"] > first["x"] and fourth["y"] > first["y"]
    page.go("/nodes/m1")
    page.shows("FOX1 (from DMI)", "dl")
    page.go("/")
    page.shows("make w1 a manager instead of m2", "[data-check=SharedChassis]")
    page.click("Promote…", "[data-check=SharedChassis]")
    page.shows("w1", "dialog h2")
    page.shows("demote m2", "dialog")
