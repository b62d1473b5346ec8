"""Puts the programs' messages into Python's terms, and explains keywords that Pupil does not have."""

import difflib
import functools
import inspect
import re
import shlex
from collections.abc import Callable, Collection

from . import _coordinator, _worker

# What users of other libraries try, and what to give instead.
INSTEAD = {
    "epochs": "Pupil plans its steps to fit minutes=, or give set={'epochs': 20}",
    "conf": "give threshold= to predict or export",
    "imgsz": "Pupil chooses the size to fit minutes= and max_ms=, and load and export take size=",
    "device": "Pupil computes on the CPU",
    "seed": "give set={'seed': 2}",
    "format": "the ending of the file and for_= choose the format",
}

# The flags' values that are plain words. Any other word after a flag is part of the sentence.
VALUES = "auto|background|boxes|classes|empty|frigate|int8|intended|labels|masks|none|number|skip|strokes|tags|unlabelled"
FLAG = rf"(?<![\w/.-])--(?P<flag>[a-z][a-z0-9-]*)(?:(?:=| (?=(?:{VALUES})\b|[\dA-Z]|\w+[.=]\w))(?P<value>[\w./=]*\w))?"
CALLS = {"train": "pupil.train", "update": "pupil.update", "serve": "pupil.load", "predict": "predict", "export": "export"}
OF_SHELL = "eval|check|fit-head|calibrate|enroll|identify|gallery|extract|inspect|init|run|validate|views|data|cache|studio"
TERMS = re.compile(
    r"(?P<help>; see (?:pupil|coordinator|worker) \w+ --help)"
    r"|(?:^ +|(?<=: ))(?:pupil|coordinator|worker) (?P<whole>train|update|predict|export) (?P<line>[^-\n].*)"
    rf"|\b(?:pupil|coordinator|worker) (?P<shell>(?:{OF_SHELL})\b[^\n;,`]*)"
    rf"|\b(?:pupil|coordinator|worker) (?P<call>{'|'.join(CALLS)})\b"
    rf"|(?P<route>/v1/predict)|(?P<server>this server has no gallery; start)|{FLAG}",
    re.MULTILINE,
)


@functools.cache
def keywords() -> dict[str, object]:
    """Returns the type of every keyword of the package."""
    kinds = (_coordinator.Train, _coordinator.Update, _worker.Load, _worker.Export, _worker.Scoring)
    return {key: kind for known in kinds for key, kind in known.__annotations__.items()} | {"top": int, "out": str}


def argument(flag: str, value: str | None) -> str:
    """Writes a flag as a keyword argument. A flag that has no keyword stays as it is."""
    keyword = "for_" if flag == "for" else flag.replace("-", "_")
    if keyword not in keywords():
        return f"--{flag} {value or ''}".rstrip()
    if value is None:
        return keyword + ("=True" if keywords()[keyword] is bool else "=")
    if keyword == "set" and "=" in value:
        return f"set={dict([value.split('=', 1)])}"
    return f"{keyword}={value.title() if value in ('true', 'false') else literal(value)}"


def literal(word: str) -> str:
    """Quotes a word, unless it is a number or a placeholder."""
    return word if re.fullmatch(r"\d+(\.\d+)?|[A-Z_]+", word) else repr(word)


def call(command: str, words: list[str]) -> str:
    """Writes a whole command as a call."""
    plain, named = [], []
    while words:
        flag, equals, value = (word := words.pop(0)).partition("=")
        if not word.startswith("--"):
            plain.append(literal(word))
        elif equals or (words and not words[0].startswith("--") and not argument(flag[2:], None).endswith("True")):
            named.append(argument(flag[2:], value if equals else words.pop(0)))
        else:
            named.append(argument(flag[2:], "true"))
    if command in ("predict", "export"):
        return f"pupil.load({plain[0]}).{command}({', '.join(plain[1:] + named)})"
    return f"pupil.{command}({', '.join(plain + named)})"


def translate(message: str) -> str:
    """Names keywords and functions in place of flags, commands and routes. A command that only the shell has keeps its flags."""

    def replace(found: re.Match[str]) -> str:
        if found["whole"]:
            try:
                return "  " * found[0].startswith(" ") + call(found["whole"], shlex.split(found["line"]))
            except ValueError, IndexError:  # the line is no command after all
                return found[0]
        if found["flag"]:
            return argument(found["flag"], found["value"])
        fixed = {"help": "", "route": "predict", "server": "this model has no gallery; load", "shell": f"pupil {found['shell']}"}
        return CALLS[found["call"]] if found["call"] else fixed[str(found.lastgroup)]

    return TERMS.sub(replace, message)


def unknown(keyword: str, known: Collection[str]) -> TypeError:
    hints = [INSTEAD[keyword]] if keyword in INSTEAD else [f"did you mean {name!r}?" for name in difflib.get_close_matches(keyword, known, 1)]
    return TypeError("; ".join([f"there is no keyword {keyword!r}", *hints]))


def hinted[**P, R](function: Callable[P, R]) -> Callable[P, R]:
    """Makes a function with fixed keywords explain an unknown one, as those with flags do."""
    known = inspect.signature(function).parameters

    @functools.wraps(function)
    def checked(*arguments: P.args, **given: P.kwargs) -> R:
        for keyword in given.keys() - known:
            raise unknown(keyword, known)
        return function(*arguments, **given)

    return checked
