"""A model in a process of its own, which is worker serve on a private socket."""

import http.client
import json
import os
import secrets
import socket
import threading
import warnings
import weakref
from collections import deque
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, contextmanager
from typing import Any, Literal, Self, Unpack
from urllib.parse import urlencode

import numpy as np
from numpy.typing import NDArray

from ._command import Command, Error, ImageError, Text, UsageError, flags, run
from ._images import Images, each, encode
from ._results import Identity, Prediction, identity, parse
from ._worker import Export, Load

Result = tuple[dict[str, Any], str, object]  # the server's JSON, and the image's name and source
Batch = list[tuple[bytes, str, object]]

BATCH, BATCH_BYTES = 8, 8 << 20  # of a request
UNDER_WAY = 2 * min(os.cpu_count() or 1, 16)  # requests
NAME = "IMAGE"  # of every image in a request


def absolute(path: Text) -> str:
    return os.fspath(path) if "://" in os.fspath(path) else os.path.abspath(path)


class Model:
    """A student, a cascade or a teacher. Threads may share it. It lasts until it is closed or forgotten, or Python ends."""

    def __init__(self, student: Text, **keywords: Unpack[Load]):
        self._student = absolute(student) if os.path.exists(student) else student
        self._keywords: dict[str, Any] = dict(keywords)
        self._server = server = Command("worker", ["serve", "--private", "--log-level=warn", *flags(Load, keywords), "--", student])
        try:
            address = server.follow(until=" on unix:")
        except BaseException:
            server.interrupt()
            raise
        if address is None:
            raise server.end() or Error("the model's process was stopped")
        self._socket = address
        self._listener = threading.Thread(target=lambda: (server.follow(), server.end()), daemon=True)
        self._listener.start()
        self._close = weakref.finalize(self, server.stop)
        with self._request("GET", "/v1/info") as response:
            info = json.load(response)
        self._legend = {key["class"]: key["colour"] for key in info.get("legend", [])}
        self.task: str | None = info.get("task")
        """classes, tags, number, masks or boxes; None if the model has only features."""
        self.classes: list[str] = info["classes"] or info.get("tags") or list(self._legend)
        self.features: int = info["features"]

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"<Model {self._student}: {self.task or 'features'}>"

    def close(self) -> None:
        self._close()
        self._listener.join()

    def predict(self, images: Images, *, top: int = 5, threshold: float | None = None, broken: Literal["fail", "skip"] = "fail") -> list[Prediction]:
        """Returns the answer for each image, in their order. top is for classes, and threshold replaces those of tags or boxes."""
        return list(self.stream(images, top=top, threshold=threshold, broken=broken))

    def stream(self, images: Images, *, top: int = 5, threshold: float | None = None, broken: Literal["fail", "skip"] = "fail") -> Iterator[Prediction]:
        """Is predict in constant memory, for any number of images."""
        query = {"top": top} | ({} if threshold is None else {"threshold": threshold})
        for result in self._checked("/v1/predict?" + urlencode(query), images, broken):
            yield parse(*result, self._legend)

    def identify(self, images: Images, *, top: int = 3, broken: Literal["fail", "skip"] = "fail") -> list[Identity]:
        """Looks each image up in the gallery that the model was loaded with."""
        return [identity(*result) for result in self._checked(f"/v1/identify?top={top:d}", images, broken)]

    def embed(self, images: Images, *, normalize: bool = False) -> NDArray[np.float32]:
        """Returns a row of features for each image, or for its largest face. With normalize, the dot product of two rows is their cosine."""
        results = self._checked(f"/v1/features?normalize={json.dumps(bool(normalize))}", images, "fail")
        return np.fromiter((r["features"] for r, _, _ in results), np.dtype((np.float32, (max(1, self.features),))))

    def export(self, out: Text, **keywords: Unpack[Export]) -> dict[str, Any]:
        """Writes the model for another runtime, and returns what worker export --json prints."""
        if self._keywords.get("classes"):
            raise UsageError("a teacher with words cannot be exported; train a student with those classes")
        shared = {key: value for key, value in self._keywords.items() if key in Export.__annotations__}
        return dict(run("worker", "export", Export, shared | dict(keywords), self._student, more=[f"--out={os.fspath(out)}"]))

    def _checked(self, route: str, images: Images, broken: str) -> Iterator[Result]:
        if broken not in ("fail", "skip"):
            raise UsageError(f"broken is {broken!r}; give 'fail' or 'skip'")
        for result in self._results(route, images):
            if "error" not in result[0]:
                yield result
            elif broken == "skip":
                warnings.warn("left out: " + result[0]["error"], stacklevel=3)
            else:
                raise ImageError(result[0]["error"])

    def _results(self, route: str, images: Images) -> Iterator[Result]:
        """Keeps some requests under way, so that every core has work."""
        waiting: deque[Future[list[Result]]] = deque()
        batch: Batch = []
        with ThreadPoolExecutor(UNDER_WAY) as pool:
            for number, image in enumerate(each(images)):
                name = os.fspath(image) if isinstance(image, str | os.PathLike) else f"image {number}"
                data = encode(image, name)
                if batch and (data is None or len(batch) == BATCH or sum(len(item[0]) for item in batch) > BATCH_BYTES):
                    waiting.append(pool.submit(self._send, route, batch))
                    batch = []
                while len(waiting) > (0 if data is None else UNDER_WAY):
                    yield from waiting.popleft().result()
                if data is None:
                    yield from self._open(route, name)
                else:
                    batch.append((data, name, image))
            last = self._send(route, batch) if batch else []
            for request in waiting:
                yield from request.result()
            yield from last

    def _send(self, route: str, batch: Batch) -> list[Result]:
        boundary = secrets.token_hex()
        header = f'\r\n--{boundary}\r\nContent-Disposition: form-data; name="image"; filename="{NAME}"\r\n\r\n'.encode()
        body = b"".join([*(part for data, _, _ in batch for part in (header, data)), f"\r\n--{boundary}--\r\n".encode()])
        with self._request("POST", route, body, {"Content-Type": "multipart/form-data; boundary=" + boundary}) as response:
            answer = json.load(response)
        if "results" not in answer and (len(batch) > 1 or response.status not in (413, 422)):
            raise refusal(response.status, answer)
        if "note" in answer:
            warnings.warn(answer["note"], stacklevel=2)
        results = zip(answer.get("results", [answer]), batch, strict=True)
        return [({"error": r["error"]["message"].replace(NAME, name, 1)} if "error" in r else r, name, image) for r, (_, name, image) in results]

    def _open(self, route: str, path: str) -> Iterator[Result]:
        """Has Pupil read a path itself."""
        if not path:
            raise UsageError("an image's path is empty")
        with self._request("POST", route + "&" + urlencode({"from": os.fsencode(absolute(path))})) as response:
            for r in map(json.loads, response):
                if "note" in r:
                    warnings.warn(r["note"], stacklevel=2)
                elif "name" not in r:
                    raise refusal(response.status, r)
                else:
                    yield {"error": r["error"]["message"]} if "error" in r else r, r["name"], r["name"]

    @contextmanager
    def _request(self, method: str, route: str, body: bytes | None = None, headers: dict[str, str] | None = None) -> Iterator[http.client.HTTPResponse]:
        """Uses a new connection, which costs next to nothing, and which no thread, fork or interrupt can leave in a muddle."""
        if not self._close.alive:
            raise UsageError("the model is closed")
        with closing(http.client.HTTPConnection("pupil")) as connection:
            try:
                connection.sock = socket.socket(socket.AF_UNIX)
                connection.sock.connect(self._socket)
                connection.request(method, route, body, headers or {})
                yield connection.getresponse()
            except (OSError, http.client.HTTPException) as error:
                self._listener.join(1)
                raise Error(self._server.failure or "the model's process has ended; it may have run out of memory") from error


def refusal(status: int, answer: dict[str, Any]) -> Error:
    return (UsageError if 400 <= status < 500 else Error)(answer["error"]["message"])


def load(student: Text, **keywords: Unpack[Load]) -> Model:
    """Opens a student's folder, or any other model that worker serve takes, such as a teacher with classes=["cat", "dog"]."""
    return Model(student, **keywords)
