"""Prints what programs can rely on in the package, a line each. TestSurface compares that with the releases."""

import inspect
import re
import typing

import pupil_vision

PROTOCOLS = ("__enter__", "__exit__", "_repr_html_")


def parameters(name, function):
    """A parameter may gain a place or a default, so each of these has its own line."""
    given = [p for p in inspect.signature(function).parameters.values() if p.name != "self"]
    for place, p in enumerate(given, 1):
        if p.kind is p.VAR_KEYWORD:
            (keywords,) = typing.get_args(p.annotation)  # Unpack[Train]
            yield from (f"keyword {name} {key}" for key in keywords.__annotations__)
        if p.kind is p.POSITIONAL_OR_KEYWORD:
            yield f"argument {name} {place} {p.name}"
        if p.kind in (p.KEYWORD_ONLY, p.POSITIONAL_OR_KEYWORD):
            yield f"keyword {name} {p.name}"
        if p.default is not p.empty:
            yield f"optional {name} {p.name}"


def members(name, kind):
    yield from (f"base {name} {base.__name__}" for base in kind.__mro__[1:-1])
    for own in (c for c in kind.__mro__ if c.__module__.startswith("pupil_vision")):
        assigned = re.findall(r"self\.(\w+)(?::[^=\n]+)? = ", inspect.getsource(own))
        properties = [key for key, value in vars(own).items() if isinstance(value, property)]
        yield from (f"field {name}.{key}" for key in [*inspect.get_annotations(own), *assigned, *properties] if key[0] != "_")
        for key, function in inspect.getmembers(own, inspect.isfunction):
            if key in PROTOCOLS:
                yield f"method {name}.{key}"
            elif key[0] != "_":
                yield f"method {name}.{key}"
                yield from parameters(f"{name}.{key}", function)


for name in pupil_vision.__all__:
    value = getattr(pupil_vision, name)
    lines = [f"name {name}", *(members if inspect.isclass(value) else parameters)(name, value)]
    if value is pupil_vision.Model:  # the only class that programs construct
        lines += parameters(name, value)
    print(*lines, sep="\n")
