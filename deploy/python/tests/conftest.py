"""The Go tests next to this folder install the wheel, and put these tests beside their models."""

import json
import os
import subprocess
import tarfile
from collections import Counter
from contextlib import contextmanager
from pathlib import Path

import numpy as np
import PIL.Image
import pytest

import pupil_vision as pupil

GIVEN = Path(__file__).resolve().parents[1]
NOISE = np.random.default_rng(1).integers(0, 256, (70, 90, 3), np.uint8)


@pytest.fixture(scope="module")
def model():
    with pupil.load(GIVEN / "classes") as model:
        yield model


@pytest.fixture
def noise(tmp_path):
    PIL.Image.fromarray(NOISE).save(tmp_path / "noise.png")
    return tmp_path / "noise.png"


@pytest.fixture(scope="session")
def photos(tmp_path_factory):
    """Twenty images in each of three classes."""
    folder, counts = tmp_path_factory.mktemp("photos"), Counter()
    with tarfile.open(GIVEN / "clothes.tar") as archive:
        for member in archive:
            kind = member.name.partition("/")[0]
            counts[kind] += 1
            if kind in ("Bag", "Sneaker", "Trouser") and counts[kind] <= 20:
                (folder / kind).mkdir(exist_ok=True)
                (folder / member.name).write_bytes(archive.extractfile(member).read())
    return folder


def worker(*words):
    """Returns the lines of JSON that a command prints."""
    out = subprocess.run(["worker", *words, *["--json"] * (words[0] != "extract")], stdout=subprocess.PIPE, check=True).stdout
    return [json.loads(line) for line in out.splitlines()] if words[0] in ("predict", "extract", "inspect") else None


@contextmanager
def serving(*words, **environment):
    """Gives the URL of worker serve."""
    with subprocess.Popen(["worker", "serve", *words, "--listen=127.0.0.1:0"], stdout=subprocess.PIPE, text=True, env=os.environ | environment) as server:
        try:
            yield server.stdout.readline().split()[-1]
        finally:
            server.terminate()
