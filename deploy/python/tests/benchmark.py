"""Compares the installed package with worker predict: python benchmark.py STUDENT FOLDER, with a thousand images or more."""

import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import median

import numpy as np
import PIL.Image

import pupil_vision as pupil

ROUNDS, CALLS = 5, 200
student, folder = sys.argv[1:]


def seconds(work, *arguments):
    began = time.perf_counter()
    work(*arguments)
    return time.perf_counter() - began


def command(*words):
    subprocess.run(["worker", "predict", student, *words, "--json", "--labels=none"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=True)


def whole_folder():
    with pupil.load(student) as model:
        for _ in model.stream(folder):
            pass


def added_to_a_call(model, image, first, copies):
    """The command's time for an image leaves out its start."""
    alone = ("--batch=1", "--threads=1")
    own = (seconds(command, first, copies, *alone) - seconds(command, first, *alone)) / CALLS
    return seconds(lambda: [model.predict(image) for _ in range(CALLS)]) / CALLS - own


ratio = median(seconds(command, folder) / seconds(whole_folder) for _ in range(ROUNDS))
print(f"a folder, with the start of the model: {ratio:.0%} of the speed of worker predict")
with tempfile.TemporaryDirectory() as work, pupil.load(student) as model:
    pixels, first, copies = np.random.default_rng(1).integers(0, 256, (224, 224, 3), np.uint8), Path(work, "first.ppm"), Path(work, "copies")
    PIL.Image.fromarray(pixels).save(first)
    copies.mkdir()
    for number in range(CALLS):
        shutil.copy(first, copies / f"{number}.ppm")
    print(f"a call adds {1e3 * median(added_to_a_call(model, pixels, first, copies) for _ in range(ROUNDS)):.1f} ms to an array of 224 x 224 pixels")
