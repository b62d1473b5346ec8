"""A model's answers for one image, with a class for each task."""

import base64
import html
import io
import os
from collections import Counter
from dataclasses import asdict, dataclass
from typing import Any, Self

import numpy as np
import PIL.Image
import PIL.ImageDraw
import PIL.ImageFont
import PIL.ImageOps
from numpy.typing import NDArray

from ._errors import Error
from ._images import Image, encode
from ._types import Text

Legend = dict[str, str]  # the colour of each class, in the order of their numbers


def figure(image: PIL.Image.Image | None, caption: str) -> str:
    """Returns HTML for a notebook."""
    picture = ""
    if image:
        file = io.BytesIO()
        image.convert("RGB").save(file, "JPEG", quality=90)
        picture = f'<img src="data:image/jpeg;base64,{base64.b64encode(file.getvalue()).decode()}" alt="">'
    return f'<figure>{picture}<figcaption style="white-space: pre-line">{html.escape(caption)}</figcaption></figure>'


def mark(image: PIL.Image.Image, box: list[float], text: str, colour: str | None) -> None:
    """Draws a box, if it has a colour, with a text in its corner."""
    pen, side = PIL.ImageDraw.Draw(image), max(image.size)
    if colour:
        pen.rectangle(box, outline=colour, width=max(2, side // 300))
    pen.text((max(0, box[0]) + 4, max(0, box[1]) + 2), text, "white", PIL.ImageFont.load_default(max(10, side // 40)), stroke_width=1, stroke_fill="black")


def plain(value: Any) -> Any:
    """Returns a value with only the types of JSON."""
    if isinstance(value, dict):
        return {key: plain(item) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [plain(item) for item in value]
    return value.tolist() if isinstance(value, np.ndarray) else value


class _Drawable:
    """What an answer needs in order to draw itself. These are no fields, so that web frameworks do not try to send them."""

    _image: object = None
    _legend: Legend
    _png: bytes


@dataclass(eq=False)
class Prediction(_Drawable):
    """What all answers have. A notebook shows it on its image."""

    name: str
    """The image's path or file name, or else its place in the call."""
    label: str
    """The class or the identity. For other tasks, it is the answer in a few words."""

    def to_dict(self) -> dict[str, Any]:
        """Returns the fields in a form that json.dumps takes."""
        return dict(plain(asdict(self)))

    def plot(self, image: Image | None = None) -> PIL.Image.Image:
        """Returns the upright image with the answer drawn on it. Give the image if it was in an archive or a bucket."""
        return self._draw(self._open(self._image if image is None else image), 1)

    def save(self, file: Text) -> None:
        """Writes the image of plot, in the format of the file's ending."""
        if isinstance(self._image, str) and os.path.exists(file) and os.path.exists(self._image) and os.path.samefile(file, self._image):
            raise Error(f"{os.fspath(file)} is the image itself; choose another file")
        self.plot().save(file)

    def _of(self, image: object) -> Self:
        self._image = image
        return self

    def _open(self, source: object) -> PIL.Image.Image:
        try:
            with PIL.Image.open(source if isinstance(source, str | os.PathLike) else io.BytesIO(encode(source, self.name) or b"")) as opened:
                image = PIL.ImageOps.exif_transpose(opened)
                return (PIL.Image.fromarray((np.asarray(image) >> 8).astype(np.uint8)) if image.mode.startswith("I") else image).convert("RGB")
        except OSError as error:
            raise Error(f"Pillow cannot open {self.name} to draw on it; give the image to plot") from error

    def _draw(self, image: PIL.Image.Image, scale: float) -> PIL.Image.Image:
        mark(image, [0, 0], self.label, None)
        return image

    def _repr_html_(self) -> str:
        try:
            image = self._open(self._image)
        except Error:
            return figure(None, f"{self.name}: {self.label}")
        small = PIL.ImageOps.contain(image, (512, 512))
        return figure(self._draw(small, small.width / image.width), f"{self.name}: {self.label}")


@dataclass(eq=False)
class Classes(Prediction):
    probability: float
    top: dict[str, float]
    """The most probable classes, best first."""
    none: bool
    """The image may show none of the classes."""
    novelty: float | None
    answered_by: str | None
    """Of a model with several stages: quick, student or teacher."""


@dataclass(eq=False)
class Tags(Prediction):
    tags: list[str]
    scores: dict[str, float]
    none: bool
    """The image is unlike the training images."""


@dataclass(eq=False)
class Number(Prediction):
    value: float
    range: tuple[float, float]
    """Holds the true value for 90% of new images."""
    none: bool


@dataclass(eq=False)
class Identity(Prediction):
    known: bool
    """If not, the label is "unknown"."""
    candidates: dict[str, float]
    """The nearest identities, with their cosine similarities."""
    box: tuple[float, ...] | None
    """Of a face: left, top, right and bottom."""
    faces: list[Identity]
    """Each face in the photograph, the largest first. That one is also the answer for the whole."""

    def _draw(self, image: PIL.Image.Image, scale: float) -> PIL.Image.Image:
        for face in self.faces or [self]:
            mark(image, [scale * edge for edge in face.box or (0, 0)], face.label, "lime" if face.box else None)
        return image


@dataclass(eq=False)
class Boxes(Prediction):
    xyxy: NDArray[np.float32]
    """Left, top, right and bottom of each object, in pixels of the upright image. The most certain one is first."""
    confidence: NDArray[np.float32]
    class_id: NDArray[np.int64]
    class_name: list[str]

    @property
    def detections(self) -> dict[str, Any]:
        """The arguments of supervision.Detections."""
        return {"xyxy": self.xyxy, "confidence": self.confidence, "class_id": self.class_id, "data": {"class_name": np.array(self.class_name, str)}}

    def _draw(self, image: PIL.Image.Image, scale: float) -> PIL.Image.Image:
        for box, name, score in zip((scale * self.xyxy).tolist(), self.class_name, self.confidence, strict=True):
            mark(image, box, f"{name} {score:.0%}", self._legend[name])
        return image


@dataclass(eq=False)
class Mask(Prediction):
    areas: dict[str, float]
    """Each class's share of the image."""
    classes: list[str]

    def to_dict(self) -> dict[str, Any]:
        """The mask is a PNG in base64, as in the HTTP API."""
        return super().to_dict() | {"mask": base64.b64encode(self._png).decode()}

    @property
    def mask(self) -> NDArray[np.uint8]:
        """The number of each pixel's class, as (height, width) of the upright image."""
        return np.array(PIL.Image.open(io.BytesIO(self._png)))

    @property
    def detections(self) -> dict[str, Any]:
        """The arguments of supervision.Detections, with a mask for each class that is there, apart from the background."""
        mask = self.mask
        ids = np.array([k for k in np.unique(mask) if self.classes[k] != "background"], np.int64)
        masks = mask == ids[:, None, None]
        spans = [(np.flatnonzero(m.any(0)), np.flatnonzero(m.any(1))) for m in masks]
        xyxy = np.array([(x[0], y[0], x[-1], y[-1]) for x, y in spans], np.float32).reshape(-1, 4)
        return {"xyxy": xyxy, "mask": masks, "class_id": ids, "data": {"class_name": np.array(self.classes)[ids]}}

    def _draw(self, image: PIL.Image.Image, scale: float) -> PIL.Image.Image:
        return PIL.Image.blend(image, PIL.Image.open(io.BytesIO(self._png)).resize(image.size).convert("RGB"), 0.5)


def parse(r: dict[str, Any], name: str, legend: Legend) -> Prediction:
    """Takes a result of worker serve."""
    none = r.get("none", False)
    if "classes" in r:
        top = {guess["class"]: guess["probability"] for guess in r["classes"]}
        return Classes(name, next(iter(top)), max(top.values()), top, none, r.get("novelty"), r.get("answered_by"))
    if "tags" in r:
        return Tags(name, ", ".join(r["tags"]), r["tags"], r["scores"], none)
    if "value" in r:
        return Number(name, f"{r['value']:.4g}", r["value"], (r["range"][0], r["range"][1]), none)
    if "areas" in r:
        mask = Mask(name, ", ".join(f"{kind} {share:.0%}" for kind, share in r["areas"].items() if share), r["areas"], list(legend))
        mask._png = base64.b64decode(r["mask"])
        return mask
    if "boxes" in r:
        names, numbers = [b["class"] for b in r["boxes"]], {kind: k for k, kind in enumerate(legend)}
        xyxy, scores = (np.array([b[key] for b in r["boxes"]], np.float32) for key in ("box", "score"))
        label = ", ".join(f"{kind} {count}" for kind, count in Counter(names).items())
        boxes = Boxes(name, label, xyxy.reshape(-1, 4), scores, np.array([numbers[n] for n in names], np.int64), names)
        boxes._legend = legend
        return boxes
    return identity(r, name)


def identity(r: dict[str, Any], name: str) -> Identity:
    candidates = {c["identity"]: c["cosine"] for c in r["candidates"] or []}
    faces = [identity(face, name) for face in r.get("faces") or []]
    box = faces[0].box if faces else tuple(r.get("box", ())) or None
    return Identity(name, r["identity"] or "unknown", r["known"], candidates, box, faces)
