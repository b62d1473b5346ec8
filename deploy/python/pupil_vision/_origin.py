"""What a model is made from."""

from dataclasses import dataclass
from typing import Any, Self


@dataclass(frozen=True)
class Source:
    """A network that a model is made from."""

    role: str
    """The "weights" that the model has or started from, a "teacher" or a "second teacher"."""
    name: str
    """hf://OWNER/NAME, the name of other published weights, or "unknown"."""
    licence: str
    """As its publisher names it, or "unknown". It is "inherited" for a student whose own sources are listed too."""
    revision: str | None = None
    sha256: str | None = None
    about: str | None = None
    """What is known in place of a name."""

    @classmethod
    def _parse(cls, entry: dict[str, Any]) -> Self:
        return cls(entry["role"], entry["name"], entry["licence"], entry.get("revision"), entry.get("sha256"), entry.get("about"))
