"""Runs one of the programs. internal/cli/config/parent.go is the other end."""

import contextlib
import csv
import io
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, Any

from ._errors import Cancelled, Error, UsageError
from ._progress import Progress
from ._types import Items, Names, Text
from ._wording import translate, unknown

PROGRAMS = Path(__file__).parent / "bin"
DECISIONS = 4, 6  # the exit codes of a comparison that does not advise shipping, whose result says the same


def become() -> None:
    """Replaces this process with the program whose name it was started by."""
    program = PROGRAMS / Path(sys.argv[0]).name
    os.execv(program, sys.argv)


def flags(known: type, keywords: Mapping[str, Any]) -> Iterator[str]:
    """Turns keywords into flags. None stands for the default."""
    for keyword, value in keywords.items():
        if keyword not in known.__annotations__:
            raise unknown(keyword, known.__annotations__)
        kind, flag = known.__annotations__[keyword], "--" + keyword.rstrip("_").replace("_", "-")
        if isinstance(value, Mapping) and kind == Items:
            yield from (f"{flag}={key}={written(item)}" for key, item in value.items())
        elif isinstance(value, str | os.PathLike | bool) or not hasattr(value, "__len__"):
            yield from [f"{flag}={written(value)}"] * (value is not None)
        elif kind == Items:
            yield from (f"{flag}={written(item)}" for item in value)
        elif kind == Names and not isinstance(value, Mapping):
            row = io.StringIO()
            csv.writer(row).writerow(value)
            yield flag + "=" + row.getvalue().removesuffix("\r\n")
        else:
            raise TypeError(f"{keyword} cannot be a {type(value).__name__}")


def written(value: object) -> str:
    if isinstance(value, bool | list | tuple | dict | None):
        return json.dumps(value, default=str)
    return os.fspath(value) if isinstance(value, os.PathLike) else str(value)


class Command:
    """A running program. It stops when Python ends, even by a kill, because its standard input then closes."""

    def __init__(self, program: str, arguments: Sequence[Text], output: IO[bytes] | None = None, token: Text | None = None, folder: str | None = None):
        if not PROGRAMS.is_dir():
            raise Error(f"{PROGRAMS.parent} is the package's source, which lacks the programs; install it with pip, and start Python in another folder")
        environment = os.environ | {"PUPIL_INTERNAL_PARENT": "python"} | ({"PUPIL_TOKEN": str(token)} if token else {})
        environment.pop("PUPIL_CONFIG", None)  # a file suits only one of the two programs
        self.process = subprocess.Popen(  # in a session of its own, which Ctrl-C does not reach
            [program, *arguments],
            executable=PROGRAMS / program,
            env=environment,
            cwd=folder,
            stdin=subprocess.PIPE,
            stdout=output or subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            start_new_session=True,
        )
        self.owner = os.getpid()
        self.failure = ""
        self.reported: dict[str, Any] = {}  # figures that the program has sent beside its output

    def follow(self, until: str | None = None) -> str | None:
        """Shows what the program says, up to its end or up to a text that contains until. Returns the rest of that text."""
        assert self.process.stderr
        with Progress() as progress:
            for line in self.process.stderr:
                try:
                    message = dict(json.loads(line))
                except ValueError, TypeError:
                    message = {"error": line.decode(errors="replace")}  # as of a crash
                text = str(message.get("text", ""))
                if until and until in text:
                    return text.rpartition(until)[2].removesuffix("\n")
                self.failure = (self.failure + translate(message.get("error", "")))[:20_000]
                self.reported |= message.get("report", {})
                if "progress" in message:
                    progress.show(message["progress"], message["done"], message["total"], message["logged"])
                progress.say(translate(text))
        return None

    def stop(self) -> None:
        """Asks the program to save its work and end. A forked copy of Python leaves it alone."""
        if os.getpid() == self.owner:
            with contextlib.suppress(PermissionError):  # after a change of user; the program then ends with Python
                self.process.terminate()

    def end(self) -> Error | None:
        """Waits for the program, and returns its error."""
        assert self.process.stdin and self.process.stderr
        code = self.process.wait()
        self.process.stdin.close()
        self.process.stderr.close()
        killed = f"Pupil's process ended by signal {-code}; it may have run out of memory" if code < 0 else f"Pupil's process ended with code {code}"
        return {2: UsageError, 3: Cancelled}.get(code, Error)(self.failure.strip() or killed) if code not in (0, *DECISIONS) else None

    def finish(self) -> dict[str, Any]:
        """Follows the program to its end, and returns what it has reported."""
        try:
            self.follow()
            error = self.end()
        except BaseException:
            self.interrupt()
            raise
        if error:
            raise error
        return self.reported

    def interrupt(self) -> None:
        """Stops the program and waits while it saves. Another Ctrl-C cuts that short."""
        while self.process.poll() is None:
            try:
                self.stop()
                self.follow()
                self.process.wait()
            except KeyboardInterrupt:
                continue
        self.end()


def run(program: str, command: str, known: type, keywords: Mapping[str, Any], *arguments: Text, more: Sequence[str] = ()) -> Any:
    """Runs a command to its end, and returns its JSON."""
    words = [word for word in flags(known, keywords) if not word.startswith("--token=")]  # other users can see flags
    with tempfile.TemporaryFile() as output:
        Command(program, [command, "--json", *words, *more, "--", *arguments], output, keywords.get("token")).finish()
        output.seek(0)
        return json.load(output)
