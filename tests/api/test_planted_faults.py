"""The comparisons with the transcripts and with openapi.json fail when the real program differs from them."""

import types

import pytest
import yaml

import test_golden
from contract import Contract, watched


def test_a_changed_transcript_fails_the_comparison(daemon, tmp_path, monkeypatch):
    monkeypatch.setattr(test_golden, "GOLDEN", tmp_path)
    (tmp_path / "cases.yml").write_text(yaml.safe_dump({"version": {"refuse": ["version --planted"], "complete": []}}))
    recorder = test_golden.Recorder(daemon, 1)
    request = types.SimpleNamespace(config=types.SimpleNamespace(getoption=lambda name: False))
    recorded = dict(recorder.transcripts(test_golden.cases()))["version"]
    (tmp_path / "version.txt").write_text(recorded)
    test_golden.test_every_command_answers_as_recorded(recorder, request)
    (tmp_path / "version.txt").write_text(recorded.replace("[exit 64]", "[exit 1]"))
    with pytest.raises(AssertionError, match=r"\+\[exit 64\]"):
        test_golden.test_every_command_answers_as_recorded(recorder, request)


def test_a_renamed_field_is_reported_as_not_described_and_as_never_seen(daemon):
    contract, faults = Contract(daemon.get("/openapi.json").json), []
    response = contract.resolve(contract.document["paths"]["/v1/version"]["get"]["responses"]["200"])
    fields = contract.resolve(response["content"]["application/json"]["schema"])["properties"]
    fields["planted"] = fields.pop("version")
    watched(daemon, contract, faults).get("/v1/version").ok()
    assert faults == ["GET /v1/version -> 200: .version is not described"]
    assert any(name.endswith(".planted") for name in contract.fields_never_seen())
