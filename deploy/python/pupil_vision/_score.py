"""How well a model does on labelled images, in all and class by class."""

import html
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

MOST_SHOWN = 30  # classes in a notebook's table


def table(caption: str, columns: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    """Returns HTML for a notebook."""

    def line(tag: str, values: Sequence[object]) -> str:
        texts = (f"{value:.3f}" if isinstance(value, float) else "" if value is None else str(value) for value in values)
        return "<tr>" + "".join(f"<{tag}>{html.escape(text)}</{tag}>" for text in texts) + "</tr>"

    return f"<table><caption>{html.escape(caption)}</caption>{line('th', columns)}{''.join(line('td', row) for row in rows)}</table>"


@dataclass
class Score:
    """How well a model does on labelled images. A notebook shows it as a table."""

    measure: str
    """Such as accuracy or AP50."""
    value: float
    margin: float
    """Half the width of the 95% interval."""
    images: int
    details: dict[str, Any] = field(repr=False)
    """Further figures, such as the mean recall of uneven classes."""
    classes: list[dict[str, Any]] = field(default_factory=list, repr=False)
    """The figures of each class or tag, as pandas.DataFrame takes them. A model for a number has none."""
    _counts: Mapping[str, Mapping[str, int]] = field(default_factory=dict, repr=False)

    @property
    def confusion(self) -> dict[str, dict[str, int]]:
        """The images by answer and then by label, so that pandas.DataFrame has a row for each label. It is empty unless the task is classes."""
        names = [row["class"] for row in self.classes] if self._counts else []
        return {answer: {label: self._counts.get(label, {}).get(answer, 0) for label in names} for answer in names}

    def _repr_html_(self) -> str:
        caption = f"{self.measure} {self.value:.3f} ± {self.margin:.3f}, on {self.images:,} images"
        shown = self.classes[:MOST_SHOWN]
        if len(shown) < len(self.classes):
            caption += f"; the first {len(shown)} of {len(self.classes):,} classes"
        page = table(caption, list(shown[0]) if shown else [], [list(row.values()) for row in shown])
        if len(shown) == len(self.classes) and (confusion := self.confusion):
            rows = [[label, *(counts[label] for counts in confusion.values())] for label in confusion]
            page += table("Each row is a label, and each column an answer", ["", *confusion], rows)
        return page


def parse_score(reported: Mapping[str, Any]) -> Score:
    """Takes what worker predict has reported."""
    score, counts = reported["score"], reported.get("confusion", {})
    details = score.get("details") or {}
    classes = tally(counts) if counts else details if isinstance(details, list) else details.get("classes", [])
    return Score(score["name"], score["value"], score["margin"], score["images"], details, classes, counts)


def tally(counts: Mapping[str, Mapping[str, int]]) -> list[dict[str, Any]]:
    """Returns the figures of each class that is a label or an answer. Those that no image defines are None."""
    given: Counter[str] = Counter()
    for answers in counts.values():
        given.update(answers)
    rows = []
    for name in sorted(counts.keys() | given.keys()):
        answers = counts.get(name, {})
        images, right = sum(answers.values()), answers.get(name, 0)
        rows.append({"class": name, "images": images, "recall": right / images if images else None, "precision": right / given[name] if given[name] else None})
    return rows
