"""Hides how Ansible tells templates from data: up to 2.18 data is marked as unsafe, and from 2.19 on templates are
marked as trusted.
"""

import pathlib

from typing import Any, Dict

from clusterctl_bundle import compiled, internals, plugin_cache
from clusterctl_bundle.internals import MARKS_TRUST


def as_data(value: Any) -> Any:
    """Returns the value in a form whose strings are never evaluated."""
    return value if MARKS_TRUST else internals.get("wrap_var")(value)


class Shallow(Dict[str, Any]):
    def __deepcopy__(self, _copied: Any) -> Dict[str, Any]:
        return dict(self)


def as_variables(values: Dict[str, Any]) -> Dict[str, Any]:
    """Up to 2.18, the lookup `template` makes a deep copy of all variables only to add a few.

    That would take longer than the template.
    """
    return values if MARKS_TRUST else Shallow(values)


def read_yaml(path: pathlib.Path) -> Any:
    """Returns the content of a role's file, whose strings may be templates, or None without such a file."""
    options = {"trusted_as_template": True} if MARKS_TRUST else {}
    loader = internals.get("DataLoader")()
    return (
        loader.load_from_file(str(path), unsafe=True, **options) if path.is_file() else None
    )  # "unsafe" only spares a copy.


def compile_templates_once(templar: Any) -> None:
    """Spares this templar from compiling a variable's template at every use.

    From 2.19 on, its environment is private.
    """
    if not MARKS_TRUST and not plugin_cache.SUITS_ANSIBLE:
        templar.environment.optimized = False  # Optimizing takes longer than rendering.
        templar.environment.compile = compiled.shared(templar.environment.compile)


def holds(templar: Any, condition: Any) -> bool:
    if isinstance(condition, bool):
        return condition
    if MARKS_TRUST:
        return bool(templar.evaluate_conditional(condition))
    return bool(templar.template("{{ 'holds' if (%s) else 'fails' }}" % condition) == "holds")
