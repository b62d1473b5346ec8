"""Shows progress: as a bar in a notebook or a terminal, and elsewhere as occasional lines."""

import html
import shutil
import sys
from typing import Any, Self


def in_notebook() -> bool:
    ipython = sys.modules.get("IPython")
    return ipython is not None and hasattr(ipython.get_ipython(), "kernel")


class Progress:
    def __init__(self) -> None:
        self.cell: Any = None  # the bar's output in a notebook
        self.drawn = False  # the terminal's last line is a bar

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.erase()
        if self.cell:
            self.cell.update({"text/html": ""}, raw=True)

    def show(self, text: str, done: int, total: int, logged: bool) -> None:
        share = min(1.0, done / total) if total > 0 else 0.0
        if in_notebook():
            self.cell = self.cell or sys.modules["IPython"].display.display({"text/html": ""}, raw=True, display_id=True)
            self.cell.update({"text/html": f'<progress value="{share:.3f}"></progress> {html.escape(text)}', "text/plain": text}, raw=True)
        elif sys.stderr and sys.stderr.isatty():
            line = f"[{'=' * round(20 * share):<20}] {text}"[: shutil.get_terminal_size().columns - 1]
            print(f"\r{line}\x1b[K", end="", file=sys.stderr, flush=True)
            self.drawn = True
        elif logged:
            self.say(text + "\n")

    def say(self, text: str) -> None:
        if text:
            self.erase()
            print(text, end="", file=sys.stdout if in_notebook() else sys.stderr, flush=True)  # a notebook paints standard error red

    def erase(self) -> None:
        if self.drawn:
            print("\r\x1b[K", end="", file=sys.stderr, flush=True)
        self.drawn = False
