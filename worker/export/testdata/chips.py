"""Checks the folders of TestChips with TensorFlow Lite Micro, Vela and a C compiler."""

import json
import os
import re
import subprocess
import sys
from pathlib import Path

import numpy as np
from ethosu.vela import vela
from tflite_micro import runtime


def operators(file: str) -> set[str]:
    """Returns the names of a file's operators, in lower case and without underscores."""
    names = {number: name for name, number in vars(runtime.schema_fb.BuiltinOperator).items() if name.isupper()}
    model = runtime.schema_fb.Model.GetRootAs(Path(file).read_bytes(), 0)
    codes = [model.OperatorCodes(i) for i in range(model.OperatorCodesLength())]
    return {(c.CustomCode() or b"").decode() or names[c.BuiltinCode()].replace("_", "").lower() for c in codes}


def check_interpreter(want: dict) -> list[np.ndarray]:
    """Requires Pupil's integers in an arena of the stated size, and returns those of the first image."""
    header = Path("model.h").read_text()
    assert {name.lower() for name in re.findall(r"\.Add(\w+)", header)} == operators("model.tflite")
    arena = int(re.findall(r"ARENA_SIZE (\d+)", header)[0])
    net = runtime.Interpreter.from_file("model.tflite", arena_size=arena)
    images = (np.fromfile("pixels", "uint8").astype(int) - 128).astype("int8").reshape(-1, 1, *want["shape"])
    results = []
    for image, outputs in zip(images, want["outputs"], strict=True):
        net.set_input(image, 0)
        net.invoke()
        results.append([net.get_output(i).copy() for i in range(len(outputs))])
        for i, (got, meaning) in enumerate(zip(results[-1], want["meanings"], strict=True)):
            rounding = net.get_output_details(i)["quantization_parameters"]
            real = (np.reshape(outputs[i], got.shape) - meaning["Offset"]) / (meaning["Factors"] or 1)
            np.testing.assert_array_equal(got, np.rint(real / rounding["scales"]) + rounding["zero_points"])
    assert any((r[0] != results[0][0]).any() for r in results), "all images give the same"
    return results[0]


def check_softmax() -> None:
    """Espressif's kernel takes the second dimension of a softmax for its last."""
    model = runtime.schema_fb.ModelT.InitFromPackedBuf(Path("model.tflite").read_bytes(), 0)
    graph = model.subgraphs[0]
    for operator in graph.operators:
        if model.operatorCodes[operator.opcodeIndex].builtinCode == runtime.schema_fb.BuiltinOperator.SOFTMAX:
            assert len(graph.tensors[operator.inputs[0]].shape) == 2


def check_npu() -> None:
    vela.main(["model.tflite", "--accelerator-config", "ethos-u55-128", "--output-dir", "."])
    assert operators("model_vela.tflite") == {"ethos-u"}, operators("model_vela.tflite")


def check_c(kind: str, want: dict, outputs: list[np.ndarray]) -> None:
    arrays = ", ".join("(const int8_t[]){%s}" % ",".join(map(str, o.ravel())) for o in outputs)
    Path("main.c").write_text(f"""#include <stdio.h>
        #include "model.h"
        #include "second.h"
        _Static_assert(sizeof second_data == SECOND_DATA_SIZE, "a second network fits into the same program");
        int main(void) {{
            model_print((const int8_t *[]){{{arrays}}});
            return !fwrite(model_data, sizeof model_data, 1, stderr);
        }}""")
    subprocess.run("gcc -std=c11 -pedantic -Wall -Wextra -Wconversion -Werror main.c model.c second.c -lm".split(), check=True)
    done = subprocess.run("./a.out", capture_output=True, check=True)
    assert done.stderr == Path("model.tflite").read_bytes()

    names, real, tolerance = want["names"], np.array(want["outputs"][0][0]), 1e-4
    if kind == "boxes":
        lines = [(names[int(label)], *rest) for label, *rest in want["boxes"][:100]]
    elif kind == "masks":
        lines = [(name, np.mean(outputs[0].argmax(3) == i)) for i, name in enumerate(names)]
    elif kind == "tags":
        lines = [(name, score) for name, score in zip(names, real) if score >= 0.5]
    elif kind == "number":  # whose readout in int8 is compared with that in floating point
        lines, tolerance = list(zip(["value", "range", "range"], want["number"])), 0.5
    elif names:
        lines = [(names[real.argmax()], real.max())]
    else:
        lines = [("features", v) for v in real]
    assert lines
    for line, (name, *numbers) in zip(done.stdout.decode().splitlines(), lines, strict=True):
        assert line.split()[0] == name, (line, name)
        np.testing.assert_allclose(np.array(line.split()[1:], float), numbers, atol=tolerance)


if __name__ == "__main__":
    for folder in sorted(Path(sys.argv[1]).iterdir()):
        print(folder.name, flush=True)
        os.chdir(folder)
        expected = json.loads(Path("want.json").read_text())
        check_c(folder.name, expected, check_interpreter(expected))
        check_softmax()
        check_npu()
