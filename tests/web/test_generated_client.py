"""A client that openapi-typescript generates from the daemon's document compiles strictly and does real work."""

import json
import pathlib
import re
import shutil
import subprocess

CLIENT = pathlib.Path(__file__).resolve().parent / "client"
TSC = CLIENT.parents[2] / "web/node_modules/.bin/tsc"  # The older one in CLIENT only serves the generator.
MAIN = """
import { addedNodes, commission, connect, removeLabel, setVariable } from "./commission.ts";
const api = connect(process.env.URL, process.env.TOKEN);
const states = [await commission(api, "w3", "192.0.2.77")];
await removeLabel(api, "w3", "new");
states.push(await setVariable(api, "w3", "7m"), await setVariable(api, "w3", "7m"));
console.log(JSON.stringify([states, await addedNodes(api)]));
"""


def test_a_generated_client_compiles_without_casts_and_commissions_a_node(cluster, tmp_path):
    def run(*command, **env):
        done = subprocess.run(
            command, cwd=tmp_path, env=dict(cluster.environment(), **env), capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    assert (CLIENT / "node_modules").is_dir(), "run npm ci in tests/web/client, as scripts/test web does"
    assert TSC.exists(), "run npm ci in web, as scripts/test web does"
    assert not re.search(r"\b(as|any)\b|@ts-|\w![.;,)]", (CLIENT / "commission.ts").read_text())
    (tmp_path / "node_modules").symlink_to(CLIENT / "node_modules")
    for name in ("package.json", "commission.ts"):
        shutil.copy(CLIENT / name, tmp_path)
    (tmp_path / "openapi.json").write_text(cluster.get("/openapi.json").body)
    run("node_modules/.bin/openapi-typescript", "openapi.json", "-o", "api.d.ts")
    run(TSC, "--strict", "--noEmit", "--target", "es2022", "--module", "nodenext", "commission.ts")
    printed = run(
        "node", "--input-type=module", "-e", MAIN, URL=f"http://127.0.0.1:{cluster.port}", TOKEN=cluster.token()
    )
    assert json.loads(printed) == [
        ["succeeded", "succeeded", "unchanged"],
        ["m1", "m2", "m3", "w1", "w2", "spare", "w3"],
    ]
    node = cluster.node("w3")
    assert (node["status"]["lifecycle"], node["spec"]["labels"], node["spec"]["vars"]) == (
        "Allocated",
        {"rack": "r1"},
        {"docker_log_max_size": "7m"},
    )
