"""The public names and parameters of the Python package as one short stub, and what breaks between two stubs.

A stub has each name under its public path with all inherited members, so a definition may move freely.
"""

import re
from pathlib import Path

import griffe

_INCIDENTAL = {"__all__", "__slots__", "__new__", "__post_init__", "__repr__", "__str__"}
_VARIADIC = {griffe.ParameterKind.var_positional: "*", griffe.ParameterKind.var_keyword: "**"}


def stub(checkout):
    """Reads the package in a checkout without importing it."""
    package = griffe.load("questdb_sf", search_paths=[checkout / "python/src"])
    return "".join(f"{line}\n" for line in _module(package))


def _module(module):
    yield f"# module {module.path}"
    for name, member in _public(module):
        yield from _definition(name, member)
    for name, inner in sorted(module.modules.items()):
        if not inner.is_alias and not name.startswith("_"):
            yield from _module(inner)


def _public(owner):
    for name, member in sorted(owner.all_members.items()):
        if member.is_public and name not in _INCIDENTAL and not member.is_module:
            yield name, member


def _definition(name, member):
    if member.is_class:
        yield f"class {name}:"
        lines = [line for inner in _public(member) for line in _definition(*inner)]
        yield from (f"    {line}" for line in lines or ["..."])
    elif member.is_function:
        yield f"def {name}({', '.join(_parameters(member))}): ..."
    else:
        yield f"{name}: ..."


def _parameters(function):
    starred = False
    for one in function.parameters:
        if one.kind in _VARIADIC:
            starred = True
            yield _VARIADIC[one.kind] + one.name
            continue
        if one.kind is griffe.ParameterKind.keyword_only and not starred:
            starred = True
            yield "*"
        yield one.name if one.default is None else f"{one.name}={one.default}"


def _parsed(text):
    names_and_code = re.split(r"(?m)^# module (\S+)\n", text)[1:]
    modules = {}
    for name, code in zip(names_and_code[::2], names_and_code[1::2], strict=True):
        modules[name] = griffe.visit(name, Path(f"{name}.py"), code)
    return modules


def breakages(old, new):
    """What a program for the old stub can trip over in the new one."""
    was, now = _parsed(old), _parsed(new)
    found = {f"{name}: module removed" for name in was.keys() - now.keys()}
    for name in was.keys() & now.keys():
        for one in griffe.find_breaking_changes(was[name], now[name]):
            parameter = one.old_value or one.new_value
            if (
                isinstance(parameter, griffe.Parameter)
                and one.obj.is_special
                and one.obj.name != "__init__"
            ):
                continue  # Python passes these by position
            which = f"({parameter.name})" if isinstance(parameter, griffe.Parameter) else ""
            found.add(f"{one.obj.path}{which}: {one.kind.name.lower().replace('_', ' ')}")
    return found
