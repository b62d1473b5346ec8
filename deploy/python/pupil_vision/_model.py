"""A trained model, and what one can ask it."""

import json
import os
import warnings
from collections.abc import Iterator, Sized
from contextlib import closing
from typing import Any, Literal, Self, Unpack, overload
from urllib.parse import urlencode

import numpy as np
from numpy.typing import NDArray

from ._command import Command, flags, run
from ._errors import ImageError, UsageError
from ._images import Images
from ._origin import Source
from ._requests import Requests, Result, absolute
from ._results import Identity, Prediction, identity, parse
from ._score import Score, parse_score
from ._server import Server
from ._training import Run
from ._types import Text
from ._wording import hinted
from ._worker import Export, Load, Scoring

Broken = Literal["fail", "skip"]
Features = NDArray[np.float32]


class Model:
    """A student, a cascade or a teacher. It lasts until it is closed or forgotten, or Python ends.

    Threads may share it, and so may other processes, by a fork or by pickle. With bgr, arrays have OpenCV's order of colours unless a call says otherwise.
    """

    def __init__(self, student: Text | Run, *, bgr: bool = False, **keywords: Unpack[Load]):
        student = (student.best or student.student) if isinstance(student, Run) else student
        self._student = absolute(student) if os.path.exists(student) else student
        self._keywords: dict[str, Any] = dict(keywords)
        self._bgr = bgr
        self._server = Server([*flags(Load, keywords), "--", os.fspath(student)])
        info = self._info()
        self._legend = {key["class"]: key["colour"] for key in info.get("legend", [])}
        self.task: str | None = info.get("task")
        """classes, tags, number, masks or boxes; None if the model has only features."""
        self.classes: list[str] = info["classes"] or info.get("tags") or list(self._legend)
        self.features: int = info["features"]
        self.origin: list[Source] = [Source._parse(entry) for entry in info["origin"]]
        """The starting weights and the teachers, through all of the model's updates and cuts."""
        self.licences: list[str] = info["licences"]
        """Those of the origin, each once. One of them may be "unknown"."""

    @property
    def id(self) -> str:
        """Identifies the model as it answers now, for a log. It changes when the model does, as after pupil calibrate."""
        return str(self._info()["model_id"])

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __repr__(self) -> str:
        return f"<Model {self._student}: {self.task or 'features'}>"

    def close(self) -> None:
        self._server.close()

    @hinted
    def predict(self, images: Images, *, top: int = 5, threshold: float | None = None, broken: Broken = "fail", bgr: bool | None = None) -> list[Prediction]:
        """Returns the answer for each image, in their order. top is for classes, and threshold replaces those of tags or boxes."""
        return list(self.stream(images, top=top, threshold=threshold, broken=broken, bgr=bgr, ahead=True))

    __call__ = predict

    @hinted
    def stream(
        self, images: Images, *, top: int = 5, threshold: float | None = None, broken: Broken = "fail", bgr: bool | None = None, ahead: bool = False
    ) -> Iterator[Prediction]:
        """Yields the answers of predict one by one, in constant memory.

        An iterator may be a live camera, so each of its images is answered before the next is read. With ahead, it is read in advance, which uses all cores.
        """
        query = {"top": top} | ({} if threshold is None else {"threshold": threshold})
        for result in self._results("/v1/predict?" + urlencode(query), images, broken, bgr, ahead or isinstance(images, Sized)):
            yield parse(result.json, result.name, self._legend)._of(result.source)

    @hinted
    def identify(self, images: Images, *, top: int = 3, broken: Broken = "fail", bgr: bool | None = None) -> list[Identity]:
        """Looks each image up in the gallery that the model was loaded with."""
        return [identity(r.json, r.name)._of(r.source) for r in self._results(f"/v1/identify?top={top:d}", images, broken, bgr)]

    @overload
    def embed(self, images: Images, *, normalize: bool = ..., broken: Broken = ..., bgr: bool | None = ..., names: Literal[False] = ...) -> Features: ...
    @overload
    def embed(
        self, images: Images, *, normalize: bool = ..., broken: Broken = ..., bgr: bool | None = ..., names: Literal[True]
    ) -> tuple[Features, list[str]]: ...
    @hinted
    def embed(
        self, images: Images, *, normalize: bool = False, broken: Broken = "fail", bgr: bool | None = None, names: bool = False
    ) -> Features | tuple[Features, list[str]]:
        """Returns a row of features for each image, or for its largest face, and with names also the name of each row.

        With normalize, the dot product of two rows is their cosine.
        """
        found: list[str] = []

        def rows() -> Iterator[list[float]]:
            for result in self._results(f"/v1/features?normalize={json.dumps(bool(normalize))}", images, broken, bgr):
                found.append(result.name)
                yield result.json["features"]

        features: Features = np.fromiter(rows(), np.dtype((np.float32, (max(1, self.features),))))
        return (features, found) if names else features

    def score(self, images: Text, **keywords: Unpack[Scoring]) -> Score:
        """Measures the model on a labelled folder, archive or bucket, in any layout that train reads. Images that it has learned do not count."""
        loaded = {key: value for key, value in self._keywords.items() if key not in ("delay", "gallery", "keep_size", "keep_unsure")}
        command = Command("worker", ["predict", *flags(Load, loaded), *flags(Scoring, keywords), "--", self._student, images])
        if "score" not in (reported := command.finish()):
            raise UsageError(
                f"{os.fspath(images)} has no labels that the model knows, or only on images that it has learned or labelled itself; "
                "put new images in a folder for each class, or give labels="
            )
        return parse_score(reported)

    def export(self, out: Text, **keywords: Unpack[Export]) -> dict[str, Any]:
        """Writes the model for another runtime, and returns what pupil export --json prints."""
        if self._keywords.get("classes"):
            raise UsageError("a teacher with words cannot be exported; train a student with those classes")
        shared = {key: value for key, value in self._keywords.items() if key in Export.__annotations__}
        return dict(run("worker", "export", Export, shared | dict(keywords), self._student, more=[f"--out={os.fspath(out)}"]))

    def _info(self) -> dict[str, Any]:
        with closing(self._server.send("GET", "/v1/info")) as connection, self._server.watched():
            return dict(json.load(connection.getresponse()))

    def _results(self, route: str, images: Images, broken: str, bgr: bool | None, ahead: bool = True) -> Iterator[Result]:
        if broken not in ("fail", "skip"):
            raise UsageError(f"broken is {broken!r}; give 'fail' or 'skip'")
        for result in Requests(self._server, route, self._bgr if bgr is None else bgr).results(images, ahead):
            if "error" not in result.json:
                yield result
            elif broken == "skip":
                warnings.warn("left out: " + result.json["error"], stacklevel=3)
            else:
                raise ImageError(result.json["error"])


def load(student: Text | Run, *, bgr: bool = False, **keywords: Unpack[Load]) -> Model:
    """Opens the best model of a run or of its folder, a student, or any other model, such as a teacher with classes=["cat", "dog"]."""
    return Model(student, bgr=bgr, **keywords)
