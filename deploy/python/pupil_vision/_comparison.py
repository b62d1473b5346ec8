"""Which of two models to ship."""

import os
from dataclasses import dataclass, field
from typing import Any, Literal, Unpack

from ._command import run
from ._errors import UsageError
from ._model import Model
from ._training import Run
from ._types import Text
from ._worker import Compare

# These keywords of load change no answer.
NEUTRAL = {"batch", "delay", "gallery", "insecure", "keep_size", "keep_unsure", "threads"}


@dataclass
class Comparison:
    """A new model beside an old one, on the images that neither has learned."""

    verdict: Literal["better", "worse", "undecided"]
    """Of the new model. It is undecided if chance could explain the difference."""
    advice: str
    """The decision and its reason, in a sentence."""
    measure: str
    """The one that decides, such as mean recall, AP50 or false alarms."""
    old: float
    new: float
    margin: float
    """Half the width of the 95% interval of their difference."""
    images: int
    details: dict[str, Any] = field(repr=False)
    """All that pupil eval --against --json prints, such as each class, the images that changed, the times and the sizes."""
    decision: Literal["ship", "keep", "unknown"]
    """Whether the new model may replace the old one. It is unknown if the images or the models allow no decision."""


def compare(new: Text | Run | Model, old: Text | Run | Model, images: Text, **keywords: Unpack[Compare]) -> Comparison:
    """Says whether a new model may replace an old one, by a labelled folder, archive or bucket, as pupil eval --against does."""
    more = [f"--against={os.fspath(place(old))}", f"--test={os.fspath(images)}"]
    found = run("worker", "eval", Compare, loaded_with(new, old) | dict(keywords), place(new), more=more)
    lead = found["lead"]
    figures = lead["measure"], lead["old"], lead["new"], lead.get("margin", 0.0)
    return Comparison(found["verdict"], found["advice"], *figures, found["images"], found, found["decision"])


def place(model: Text | Run | Model) -> Text:
    if isinstance(model, Model):
        return model._student
    return (model.best or model.student) if isinstance(model, Run) else model


def loaded_with(*models: object) -> dict[str, Any]:
    """Returns the keywords that change the answers of loaded models. A comparison can apply only some, and only to both models."""
    new, old = ({k: v for k, v in model._keywords.items() if k not in NEUTRAL and v is not None} if isinstance(model, Model) else {} for model in models)
    for keyword in sorted(new | old):
        if keyword not in Compare.__annotations__:
            raise UsageError(f"a model that was loaded with {keyword}= cannot be compared; load it without, or use its score method")
        if new.get(keyword) != old.get(keyword):
            raise UsageError(f"the models differ in {keyword}=, which a comparison applies to both; load both with the same, or use their score methods")
    return new
