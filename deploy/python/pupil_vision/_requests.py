"""Sends images to a model's process, and returns its answers in their order. It needs no threads: a request that is under way is an open connection."""

import glob
import json
import os
import secrets
import warnings
from collections import deque
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from typing import Any, NamedTuple
from urllib.parse import urlencode

from ._errors import Error, ImageError, UsageError
from ._images import encode, is_single, name_of
from ._server import Server
from ._types import Text
from ._wording import translate

BATCH, BATCH_BYTES = 8, 8 << 20  # of a request
UNDER_WAY = 2 * min(os.cpu_count() or 1, 16)  # requests
NAME = "IMAGE"  # of every image in a request


class Result(NamedTuple):
    json: dict[str, Any]
    """The server's answer, or {"error": message}."""
    name: str
    source: object
    """What the answer can be drawn on later."""


Batch = list[tuple[bytes, str, object]]  # each image's bytes, name and source


def absolute(path: Text) -> str:
    """Keeps the meaning of a path, a pattern or a URL in another folder."""
    if "://" in (path := os.fspath(path)) or os.path.isabs(path):
        return path
    is_pattern = any(sign in path for sign in "*?[") and not os.path.exists(path)
    return os.path.normpath(os.path.join(glob.escape(os.getcwd()) if is_pattern else os.getcwd(), path))


class Requests:
    """Those of one call."""

    def __init__(self, server: Server, route: str, bgr: bool):
        self.server, self.route, self.bgr = server, route, bgr
        self.batch: Batch = []
        self.sent: deque[tuple[HTTPConnection, Batch]] = deque()

    def results(self, images: Any, ahead: bool) -> Iterator[Result]:
        """With ahead, some requests are under way at any time, so that every core has work. Otherwise each image is answered before the next is read."""
        try:
            for number, image in enumerate([images] if is_single(images) else images):
                yield from self.add(image, name_of(image, number), lasts=isinstance(images, list | tuple))
                if not ahead or len(self.batch) == BATCH or sum(len(data) for data, _, _ in self.batch) > BATCH_BYTES:
                    yield from self.flush(UNDER_WAY if ahead else 0)
            yield from self.flush()
        finally:
            for connection, _ in self.sent:
                connection.close()

    def add(self, image: object, name: str, lasts: bool) -> Iterator[Result]:
        """lasts says that the caller keeps the image. A camera may reuse its buffer instead, so an answer then keeps a copy."""
        try:
            data = encode(image, name, self.bgr)
        except ImageError as error:
            yield from self.flush()
            yield Result({"error": str(error)}, name, None)
            return
        if data is None:
            yield from self.flush()
            yield from self.open(name)
        elif isinstance(image, str | os.PathLike):
            self.batch.append((data, name, absolute(name)))
        else:
            self.batch.append((data, name, image if lasts and not self.bgr and not hasattr(image, "read") else data))

    def flush(self, leave: int = 0) -> Iterator[Result]:
        """Sends the batch, and receives all but the latest few requests."""
        if self.batch:
            boundary = secrets.token_hex()
            header = f'\r\n--{boundary}\r\nContent-Disposition: form-data; name="image"; filename="{NAME}"\r\n\r\n'.encode()
            body = b"".join([*(part for data, _, _ in self.batch for part in (header, data)), f"\r\n--{boundary}--\r\n".encode()])
            self.sent.append((self.server.send("POST", self.route, body, {"Content-Type": "multipart/form-data; boundary=" + boundary}), self.batch))
            self.batch = []
        while len(self.sent) > leave:
            yield from self.receive(*self.sent.popleft())

    def receive(self, connection: HTTPConnection, batch: Batch) -> Iterator[Result]:
        with closing(connection), self.server.watched(), connection.getresponse() as response:
            answer = json.load(response)
        if "results" not in answer and (len(batch) > 1 or response.status not in (413, 422)):
            raise refusal(response.status, answer)
        if "note" in answer:
            warnings.warn(translate(answer["note"]), stacklevel=2)
        for r, (_, name, source) in zip(answer.get("results", [answer]), batch, strict=True):
            yield Result({"error": translate(r["error"]["message"]).replace(NAME, name, 1)} if "error" in r else r, name, source)

    def open(self, path: str) -> Iterator[Result]:
        """Has Pupil read a path itself. The images are named as the command line would name them."""
        if not path:
            yield Result({"error": "an image's path is empty"}, path, None)
            return
        for status, r in self.lines(whole := absolute(path)):
            if "note" in r:
                warnings.warn(translate(r["note"]), stacklevel=2)
            elif "name" in r:
                name = path if r["name"] == whole else os.path.relpath(r["name"]) if whole != path and os.path.isabs(r["name"]) else r["name"]
                yield Result({"error": translate(r["error"]["message"])} if "error" in r else r, name, r["name"])
            elif r["error"]["code"] == "no_images":
                yield Result({"error": translate(r["error"]["message"])}, path, None)
            else:
                raise refusal(status, r)

    def lines(self, path: str) -> Iterator[tuple[int, dict[str, Any]]]:
        connection = self.server.send("POST", self.route + "&" + urlencode({"from": os.fsencode(path)}))
        with closing(connection), self.server.watched(), connection.getresponse() as response:
            for line in response:
                yield response.status, json.loads(line)


def refusal(status: int, answer: dict[str, Any]) -> Error:
    return (UsageError if 400 <= status < 500 else Error)(translate(answer["error"]["message"]))
