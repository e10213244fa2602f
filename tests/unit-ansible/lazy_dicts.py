"""Gives filters their arguments as ansible-core 2.19 does: the items() and values() of a dictionary are generators, not
views.

The real class, _AnsibleLazyTemplateDict, also renders templates on access. This one does not.
"""

import functools


class LazyDict(dict):
    def items(self):
        yield from super().items()

    def values(self):
        yield from super().values()


def converted(value, dict_type):
    if value.__class__ in (dict, LazyDict):
        return dict_type({key: converted(one, dict_type) for key, one in value.items()})
    return [converted(one, dict_type) for one in value] if value.__class__ is list else value


def with_lazy_arguments(function):
    @functools.wraps(function)
    def call(*arguments, **named):
        return converted(function(*converted(list(arguments), LazyDict), **converted(named, LazyDict)), dict)

    return call


def with_lazy_filters(module):
    for function in module.FilterModule().filters().values():
        setattr(module, function.__name__, with_lazy_arguments(function))
    return module
