"""The seed chooses among the repetitions of a test, and none of them is left out for good."""

import pytest

import repetitions


@pytest.fixture(autouse=True)
def no_soak(monkeypatch):
    monkeypatch.delenv("CLUSTERCTL_TEST_SOAK", raising=False)


@pytest.mark.parametrize("first", [0, 123456789])
def test_eight_consecutive_seeds_choose_each_of_thirty_cases(monkeypatch, first):
    seen = set()
    for seed in range(first, first + 8):
        monkeypatch.setenv("CLUSTERCTL_TEST_SEED", str(seed))
        chosen = repetitions.choose(4, range(30))
        assert len(chosen) == 4 and chosen == sorted(set(chosen)) == repetitions.choose(4, range(30))
        seen.update(chosen)
    assert seen == set(range(30))


def test_a_soak_takes_all_cases_and_rounds(monkeypatch):
    assert repetitions.rounds(3, 10) == 3
    monkeypatch.setenv("CLUSTERCTL_TEST_SOAK", "1")
    assert (repetitions.choose(1, "cab"), repetitions.rounds(3, 10)) == (["c", "a", "b"], 10)


@pytest.mark.parametrize("count", [0, 4])
def test_choosing_none_or_too_many_is_refused(count):
    with pytest.raises(ValueError, match="cannot choose"):
        repetitions.choose(count, "abc")


def test_a_mistyped_soak_is_refused(monkeypatch):
    monkeypatch.setenv("CLUSTERCTL_TEST_SOAK", "yes")
    with pytest.raises(ValueError, match="must be 0 or 1"):
        repetitions.choose(1, "abc")
