"""The process behind a model, which is worker serve on a private socket."""

import http.client
import os
import socket
import threading
import weakref
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from ._command import Command
from ._errors import Error, UsageError


class Server:
    """A fork or an unpickled copy shares the original's process for as long as it can reach that, and otherwise starts one of its own."""

    def __init__(self, arguments: Sequence[str]):
        self.arguments, self.folder, self.closed = arguments, os.getcwd(), False
        self.locks: dict[int, threading.Lock] = {}  # by process, since a fork may inherit a lock that is held
        self.start()

    def __getstate__(self) -> dict[str, Any]:
        return {key: getattr(self, key) for key in ("arguments", "folder", "closed", "address")} | {"owner": None, "locks": {}}

    def start(self) -> None:
        command = Command("worker", ["serve", "--private", "--log-level=warn", *self.arguments], folder=self.folder)
        try:
            address = command.follow(until=" on unix:")
        except BaseException:
            command.interrupt()
            raise
        if address is None:
            raise command.end() or Error("the model's process was stopped")
        self.stop = weakref.finalize(self, command.stop)
        self.listener = threading.Thread(target=lambda: (command.follow(), command.end()), daemon=True)
        self.listener.start()
        self.command, self.address = command, address
        self.owner: tuple[int, int] | None = identity()

    def close(self) -> None:
        self.closed = True
        if self.owner == identity():
            self.stop()
            self.listener.join()

    def send(self, method: str, route: str, body: bytes | None = None, headers: dict[str, str] | None = None) -> http.client.HTTPConnection:
        """Sends a request on a new connection, which costs next to nothing, and which no other thread or fork uses. The caller closes it."""
        if self.closed:
            raise UsageError("the model is closed")
        connection = http.client.HTTPConnection("pupil")
        with self.watched():
            connection.sock = self.connect()
            try:
                connection.request(method, route, body, headers or {})
            except BaseException:
                connection.close()
                raise
        return connection

    def connect(self) -> socket.socket:
        with self.locks.setdefault(os.getpid(), threading.Lock()):
            try:
                return dial(self.address)
            except OSError as refusal:
                if self.owner == identity():
                    raise
                self.start_own(refusal)
                return dial(self.address)

    def start_own(self, refusal: OSError) -> None:
        try:
            self.start()
        except (OSError, Error) as error:
            cause = "belongs to another user" if isinstance(refusal, PermissionError) else "has ended"
            raise Error(f"the process of the loaded model {cause}, and this one cannot load the model for itself: {error}") from error

    @contextmanager
    def watched(self) -> Iterator[None]:
        """Explains a connection that fails."""
        try:
            yield
        except (OSError, http.client.HTTPException) as error:
            if self.closed:
                raise UsageError("the model is closed") from error
            if self.owner != identity():
                raise Error("the model was closed by the process that loaded it; call again to load it in this one") from error
            self.listener.join(1)
            raise Error(self.command.failure or "the model's process has ended; it may have run out of memory") from error


def identity() -> tuple[int, int]:
    return os.getpid(), os.geteuid()


def dial(address: str) -> socket.socket:
    link = socket.socket(socket.AF_UNIX)
    try:
        link.connect(address)
    except BaseException:
        link.close()
        raise
    return link
