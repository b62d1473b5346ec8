"""Which of two models to ship."""

import os
from dataclasses import dataclass, field
from typing import Any, Literal, Unpack

from ._command import run
from ._training import Run
from ._types import Text
from ._worker import Compare


@dataclass
class Comparison:
    """A new model beside an old one, on the images that neither has learned."""

    verdict: Literal["better", "worse", "undecided"]
    """Of the new model. It is undecided if chance could explain the difference."""
    advice: str
    """Which to ship, in a sentence."""
    measure: str
    """The one that decides, such as mean recall, AP50 or false alarms."""
    old: float
    new: float
    margin: float
    """Half the width of the 95% interval of their difference."""
    images: int
    details: dict[str, Any] = field(repr=False)
    """All that pupil eval --against --json prints, such as each class, the images that changed, the times and the sizes."""


def compare(new: Text | Run, old: Text | Run, images: Text, **keywords: Unpack[Compare]) -> Comparison:
    """Says whether a new model is better than an old one on a labelled folder, archive or bucket, as pupil eval --against does."""
    new, old = ((model.best or model.student) if isinstance(model, Run) else model for model in (new, old))
    found = run("worker", "eval", Compare, keywords, new, more=[f"--against={os.fspath(old)}", f"--test={os.fspath(images)}"])
    lead = found["lead"]
    return Comparison(found["verdict"], found["advice"], lead["measure"], lead["old"], lead["new"], lead.get("margin", 0.0), found["images"], found)
