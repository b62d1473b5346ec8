"""The package's modules stand in an order."""

import ast
import graphlib
from pathlib import Path

import pupil_vision


def test_no_module_imports_itself_through_others() -> None:
    imports: dict[str, set[str]] = {}
    for file in Path(pupil_vision.__file__).parent.glob("*.py"):
        relative = [node for node in ast.walk(ast.parse(file.read_text())) if isinstance(node, ast.ImportFrom) and node.level]
        imports[file.stem] = {node.module or alias.name for node in relative for alias in node.names}
    order = list(graphlib.TopologicalSorter(imports).static_order())  # A cycle raises an error that names its modules.
    assert order.index("_worker") < order.index("_wording") < order.index("_command")
