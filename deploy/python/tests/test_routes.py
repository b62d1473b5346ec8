"""An image gives the same answer, name and side effects by every route."""

import io
import shutil
import warnings
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import PIL.Image
import pytest
from conftest import GIVEN, NOISE, worker

import pupil_vision as pupil


def test_names_and_answers(model, noise, tmp_path, monkeypatch):
    (home := tmp_path / "set [1]").mkdir()
    monkeypatch.chdir(home)
    Path("new").mkdir()
    shutil.copy(noise, name := "new/noise.png")
    [want] = worker("predict", GIVEN / "classes", "new")
    with open(name, "rb") as file, PIL.Image.open(name) as opened:
        upload = SimpleNamespace(filename=name, file=io.BytesIO(file.read()), read=None)  # as FastAPI's
        for route in (name, Path(name), "new", "new/", "new/*.png", "**/*.png", file, [file], opened, upload):
            [p] = model(route)
            assert (p.name, p.probability) == (want["name"], want["classes"][0]["probability"]), route
            assert model.embed(route, names=True)[1] == [name]
    PIL.Image.fromarray(NOISE).save("noise.ppm")
    assert [p.name for p in model(["noise.ppm", io.BytesIO(noise.read_bytes())])] == ["noise.ppm", "image 1"]
    with open(name) as text, pytest.raises(pupil.ImageError, match="'rb'"):
        model(text)


def test_bgr(noise):
    with pupil.load(GIVEN / "masks", bgr=True) as model, PIL.Image.open(noise) as opened:
        want = model(noise)[0].mask
        for answer in model([NOISE[..., ::-1], opened]) + model(NOISE, bgr=False):
            assert np.array_equal(answer.mask, want)
        assert not np.array_equal(model(NOISE)[0].mask, want)


def test_any_broken_image_can_be_skipped(model, noise):
    (cut := noise.with_name("cut.png")).write_bytes(noise.read_bytes()[:200])
    (closed := io.BytesIO()).close()
    with PIL.Image.open(cut) as opened:
        for bad in (cut, "gone.jpg", "gone/", "", None, opened, closed, NOISE / 255, b""):
            with pytest.raises(pupil.ImageError):
                model([noise, bad])
            with pytest.warns(match="left out"):
                features, names = model.embed([noise, bad, NOISE], broken="skip", names=True)
            assert names == [str(noise), "image 2"] and np.array_equal(features[0], features[1])


@pytest.mark.parametrize(
    ("edit", "turns", "warning"),
    [
        (lambda image: image.convert("RGB"), -1, ""),
        (lambda image: image.rotate(-90, expand=True), 0, "upright already"),
        (lambda image: image.crop((0, 0, 40, 40)), -1, "exif_transpose"),
    ],
)
def test_an_edited_pillow_image(model, edit, turns, warning):
    exif, file = PIL.Image.Exif(), io.BytesIO()
    exif[0x0112], exif[0x8769] = 6, {0xA002: 90, 0xA003: 70}
    PIL.Image.fromarray(NOISE).save(file, "JPEG", exif=exif)
    image = edit(PIL.Image.open(file))
    with warnings.catch_warnings(record=True, action="always") as warned:
        assert np.array_equal(model.embed(image), model.embed(np.rot90(np.asarray(image), turns)))
    assert [warning in str(w.message) for w in warned] == [True] * bool(warning)


def test_a_cascade_keeps_the_same_images(photos, tmp_path, capsys):
    run = pupil.train(photos, tmp_path / "run", teacher=GIVEN / "siglip", start_from="none", best="cascade", hold_out=0.4, set={"epochs": 0, "steps": 5})
    assert "is the cascade" in capsys.readouterr().err
    worker("predict", run.folder, photos, "--teacher-share=0.5", "--keep-unsure", tmp_path / "wanted")
    want, files = sorted(f.name for f in (tmp_path / "wanted").glob("*.png")), sorted(photos.glob("*/*"))
    for route, images in {"folder": photos, "files": files, "bytes": [f.read_bytes() for f in files]}.items():
        with pupil.load(run, teacher_share=0.5, keep_unsure=tmp_path / route) as model:
            asked = sum(p.answered_by == "teacher" for p in model(images))
            assert sorted(f.name for f in (tmp_path / route).glob("*.png")) == want and asked == len(want) > 0
