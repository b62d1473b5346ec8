"""The types of the keywords that stand for flags."""

import os
from collections.abc import Mapping, Sequence
from typing import Any

Text = str | os.PathLike[str]
Names = str | Sequence[str]
"""A list, or one text with commas as on the command line."""
Items = Text | Sequence[Text] | Mapping[str, Any]
"""The values of a repeatable flag. A mapping gives KEY=VALUE for each item."""
