"""Training, here or on a cluster."""

import os
from dataclasses import dataclass, field
from typing import Any, Unpack

import PIL.Image

from ._command import run
from ._coordinator import Train, Update
from ._results import figure
from ._types import Text


@dataclass
class Run:
    """A finished training. A notebook shows its findings and its worst mistakes."""

    folder: str
    student: str
    best: str | None
    """The folder of the model that best=True has chosen, or the run's own if it has a quick student."""
    measure: str | None
    """What the score is, such as accuracy or AP50."""
    score: float | None
    """On the held-out images; None if there were none with labels."""
    findings: list[str] = field(repr=False)
    summary: dict[str, Any] = field(repr=False)
    """All of summary.json."""
    nothing_new: bool = False
    """An update had nothing to learn. The folder and the student are then the old ones, without a score."""

    def _repr_html_(self) -> str:
        sheet, caption = (self.summary.get("verdict") or {}).get("mistakes", ""), "\n".join([self.student, *self.findings])
        if not os.path.isfile(sheet):
            return figure(None, caption)
        with PIL.Image.open(sheet) as image:
            return figure(image, caption)


def finished(summary: dict[str, Any]) -> Run:
    accuracy = (summary.get("classifier") or summary).get("accuracy")
    score = summary.get("score") or {"name": "accuracy", "value": accuracy, "images": accuracy is not None}
    measure, value = (score["name"], score["value"]) if score["images"] else (None, None)
    best, findings = (summary.get("choice") or {}).get("folder"), (summary.get("verdict") or {}).get("findings")
    return Run(summary["folder"], summary["student"], best, measure, value, findings or [], summary, summary.get("nothing_new", False))


def train(images: Text, folder: Text, **keywords: Unpack[Train]) -> Run:
    """Trains a student on a folder, an archive or a bucket of images, as pupil train does. An interrupt saves, and the same call continues."""
    return finished(run("coordinator", "train", Train, keywords, images, folder))


def update(job: Text | Run, images: Text | None = None, folder: Text | None = None, **keywords: Unpack[Update]) -> Run:
    """Teaches a finished student more images or classes, as pupil update does. The old one stays as it is, and is returned if nothing is new."""
    if folder is not None and images is None:
        raise TypeError("a folder can only be given with images")
    paths = [path for path in (job.folder if isinstance(job, Run) else job, images, folder) if path is not None]
    return finished(run("coordinator", "update", Update, keywords, *paths))
