"""A cure that takes one node at a time is a loop over its row, and a plain command on the page of a node."""


def test_the_page_of_a_node_shows_only_its_own_command(page, watched):
    watched.double.orders(quick=["disk:m2:root", "disk:w1:root"])
    page.open(watched).lists(".cure code", ["for n in m2 w1; do clusterctl node disk $n; done"])
    page.go("/nodes/w1")
    page.lists(".cure code", ["clusterctl node disk w1"])
    assert page.texts(".cure > span") == ["To see more:"]


def test_a_remedy_that_has_failed_comes_after_a_step_of_the_operator(page, watched):
    watched.double.orders(site="fail-host:w1:docker:no space left on device")
    watched.wait(watched.submit("update", nodes=["w1"], always=True)["id"], "failed")
    page.open(watched).lists(".cure > span", ["Then:"])
    page.shows("a file system is full", ".first")
