"""Runs the sample code in the folders of TestChips. LiteRT and ONNX Runtime round a little differently than TensorFlow Lite Micro."""

import json
import os
import sys
from pathlib import Path

import numpy as np
import onnx
from PIL import Image


def check_sample(code: str, want: dict) -> None:
    seen: dict = {"print": lambda *_: None}
    exec(code, seen)
    exact = []
    for got, real, meaning in zip(seen["outputs"], want["outputs"][0], want["meanings"], strict=True):
        exact.append((np.reshape(real, got.shape) - meaning["Offset"]) / (meaning["Factors"] or 1))
        off = np.linalg.norm(got - exact[-1]) / np.linalg.norm(exact[-1])
        assert off < (0.2 if got.ndim == 4 else 0.06), off
    if "number" in want:
        np.testing.assert_allclose([seen["value"][0], seen["low"], seen["high"]], want["number"], atol=0.75)
    if "boxes" in want:
        seen["outputs"] = exact
        exec(code[code.index("cells =") :], seen)
        np.testing.assert_allclose(np.column_stack([seen["classes"], seen["scores"], seen["boxes"]]), want["boxes"], atol=1e-4)


if __name__ == "__main__":
    for folder in sorted(Path(sys.argv[1]).iterdir()):
        os.chdir(folder)
        expected = json.loads(Path("want.json").read_text())
        Image.fromarray(np.fromfile("pixels", "uint8").reshape(-1, *expected["shape"])[0]).save("image.jpg", "PNG")
        onnx.checker.check_model("model.onnx", full_check=True)
        for target in "tflite", "onnxruntime":
            print(folder.name, target, flush=True)
            check_sample(Path(target + ".usage").read_text(), expected)
