"""A model's answers for one image, with a class for each task."""

import base64
import html
import io
import os
from collections import Counter
from dataclasses import dataclass, field
from typing import Any

import numpy as np
import PIL.Image
import PIL.ImageDraw
import PIL.ImageOps
from numpy.typing import NDArray

from ._images import encode

Legend = dict[str, str]  # the colour of each class, in the order of their numbers


def figure(image: PIL.Image.Image | None, caption: str) -> str:
    """Returns HTML for a notebook."""
    picture = ""
    if image:
        file = io.BytesIO()
        image.convert("RGB").save(file, "JPEG", quality=90)
        picture = f'<img src="data:image/jpeg;base64,{base64.b64encode(file.getvalue()).decode()}" alt="">'
    return f'<figure>{picture}<figcaption style="white-space: pre-line">{html.escape(caption)}</figcaption></figure>'


@dataclass(eq=False)
class Prediction:
    """What all answers have. A notebook shows it on its image."""

    name: str
    """The image's path, or its place in the call."""
    label: str
    """The class or the identity. For other tasks, it is the answer in a few words."""
    _image: object = field(repr=False)

    def _draw(self, image: PIL.Image.Image, scale: float) -> PIL.Image.Image:
        return image

    def _repr_html_(self) -> str:
        try:
            source = self._image if isinstance(self._image, str | os.PathLike) else io.BytesIO(encode(self._image, self.name) or b"")
            with PIL.Image.open(source) as opened:
                image = PIL.ImageOps.exif_transpose(opened).convert("RGB")
        except OSError:  # such as a file in an archive
            return figure(None, f"{self.name}: {self.label}")
        width = image.width
        image = PIL.ImageOps.contain(image, (512, 512))
        return figure(self._draw(image, image.width / width), f"{self.name}: {self.label}")


@dataclass(eq=False)
class Classes(Prediction):
    probability: float
    top: dict[str, float]
    """The most probable classes, best first."""
    none: bool
    """The image may show none of the classes."""
    novelty: float | None
    answered_by: str | None
    """Of a cascade: student or teacher."""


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
    faces: list["Identity"]
    """Each face in the photograph, the largest first. That one is also the answer for the whole."""


@dataclass(eq=False)
class Boxes(Prediction):
    xyxy: NDArray[np.float32]
    """Left, top, right and bottom of each object, in pixels of the upright image. The most certain one is first."""
    confidence: NDArray[np.float32]
    class_id: NDArray[np.int64]
    class_name: list[str]
    _legend: Legend = field(repr=False)

    @property
    def detections(self) -> dict[str, Any]:
        """The arguments of supervision.Detections."""
        return {"xyxy": self.xyxy, "confidence": self.confidence, "class_id": self.class_id, "data": {"class_name": np.array(self.class_name, str)}}

    def _draw(self, image: PIL.Image.Image, scale: float) -> PIL.Image.Image:
        pen = PIL.ImageDraw.Draw(image)
        for box, name, score in zip((scale * self.xyxy).tolist(), self.class_name, self.confidence, strict=True):
            pen.rectangle(box, outline=self._legend[name], width=2)
            pen.text((box[0] + 4, box[1] + 2), f"{name} {score:.0%}", "white", stroke_width=1, stroke_fill="black")
        return image


@dataclass(eq=False)
class Mask(Prediction):
    areas: dict[str, float]
    """Each class's share of the image."""
    classes: list[str]
    _png: bytes = field(repr=False)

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


def parse(r: dict[str, Any], name: str, image: object, legend: Legend) -> Prediction:
    """Takes a result of worker serve."""
    none = r.get("none", False)
    if "classes" in r:
        top = {guess["class"]: guess["probability"] for guess in r["classes"]}
        return Classes(name, next(iter(top)), image, max(top.values()), top, none, r.get("novelty"), r.get("answered_by"))
    if "tags" in r:
        return Tags(name, ", ".join(r["tags"]), image, r["tags"], r["scores"], none)
    if "value" in r:
        return Number(name, f"{r['value']:.4g}", image, r["value"], (r["range"][0], r["range"][1]), none)
    if "areas" in r:
        label = ", ".join(f"{kind} {share:.0%}" for kind, share in r["areas"].items() if share)
        return Mask(name, label, image, r["areas"], list(legend), base64.b64decode(r["mask"]))
    if "boxes" in r:
        names, numbers = [b["class"] for b in r["boxes"]], {kind: k for k, kind in enumerate(legend)}
        xyxy, scores = (np.array([b[key] for b in r["boxes"]], np.float32) for key in ("box", "score"))
        label = ", ".join(f"{kind} {count}" for kind, count in Counter(names).items())
        return Boxes(name, label, image, xyxy.reshape(-1, 4), scores, np.array([numbers[n] for n in names], np.int64), names, legend)
    return identity(r, name, image)


def identity(r: dict[str, Any], name: str, image: object) -> Identity:
    candidates = {c["identity"]: c["cosine"] for c in r["candidates"] or []}
    faces = [identity(face, name, image) for face in r.get("faces") or []]
    box = faces[0].box if faces else tuple(r.get("box", ())) or None
    return Identity(name, r["identity"] or "unknown", image, r["known"], candidates, box, faces)
