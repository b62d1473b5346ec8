"""Train a small, fast image model from your own images, on a CPU.

    import pupil_vision as pupil

    run = pupil.train("photos", "breeds", minutes=10)
    model = pupil.load(run)
    print(model("new.jpg")[0].label)

This package runs Pupil's programs, and its keywords are their flags: max_ms=20 is --max-ms 20, and for_ is --for.
"""

from ._comparison import Comparison, compare
from ._errors import Cancelled, Error, ImageError, UsageError
from ._model import Model, load
from ._origin import Source
from ._results import Boxes, Classes, Identity, Mask, Number, Prediction, Tags
from ._score import Score
from ._training import Run, train, update

__all__ = [
    "Boxes",
    "Cancelled",
    "Classes",
    "Comparison",
    "Error",
    "Identity",
    "ImageError",
    "Mask",
    "Model",
    "Number",
    "Prediction",
    "Run",
    "Score",
    "Source",
    "Tags",
    "UsageError",
    "compare",
    "load",
    "train",
    "update",
]
