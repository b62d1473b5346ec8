import base64
import dataclasses
import gc
import io
import json
import os
import shutil
import signal
import stat
import subprocess
import sys
import time
import tracemalloc
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import islice, repeat
from pathlib import Path

import numpy as np
import PIL.Image
import pytest
from conftest import GIVEN, NOISE, worker

import pupil_vision as pupil


def test_another_site(photos, tmp_path):
    negatives = [255 - np.asarray(PIL.Image.open(file)) for file in sorted(photos.glob("*/*"))]
    kept = tmp_path / "kept"
    with pupil.load(GIVEN / "settled", keep_unsure=kept) as model, pytest.warns(UserWarning, match=f"pupil.update.*site='{kept}'") as warned:
        model.predict(photos)
        assert not warned
        model.predict(negatives)
        assert len(warned) == 1
    assert len(list(kept.iterdir())) > 10
    for number, negative in enumerate(negatives):
        PIL.Image.fromarray(negative).save(tmp_path / f"{number}.png")
    with pupil.load(GIVEN / "settled") as model, pytest.warns(UserWarning, match="another site"):
        model.predict(tmp_path)


def test_classes_are_those_of_predict(model, photos):
    want = worker("predict", GIVEN / "classes", photos, "--top=2")
    files = [line["name"] for line in want]
    for images in (photos, files, map(Path, files), [files[0], *(Path(file).read_bytes() for file in files[1:])]):
        got = model.predict(images, top=2)
        assert [p.top for p in got] == [{c["class"]: c["probability"] for c in line["classes"]} for line in want]
        assert got[0].name == files[0] and got[0].label == want[0]["classes"][0]["class"]
    assert model.predict([]) == [] and model.task == "classes" and "Bag" in model.classes


def test_origin_and_identifier_are_those_of_inspect(model):
    [[want]] = worker("inspect", GIVEN / "classes")
    assert model.id == want["model_id"] and model.licences == want["licences"] == ["unknown"]
    assert [(s.role, s.name, s.licence) for s in model.origin] == [("weights", "unknown", "unknown")]
    with pupil.load(GIVEN / "classes", int8=True) as rounded:
        assert rounded.id != model.id


def test_inputs_of_all_kinds_keep_their_order(model, photos):
    first = sorted((photos / "Bag").iterdir())[0]
    names = [p.name for p in model.predict([NOISE, photos / "Trouser", first, str(photos / "Sneaker" / "*.png"), NOISE])]
    assert len(names) == 43 and (names[0], names[21], names[42]) == ("image 0", str(first), "image 4")
    assert "Trouser" in names[20] and "Sneaker" in names[22]
    assert len(model.predict(GIVEN / "clothes.tar")) > 100


def test_features_are_those_of_extract(model, photos):
    want = np.array([line["features"] for line in worker("extract", GIVEN / "classes", photos, "--normalize")], np.float32)
    got = model.embed(photos, normalize=True)
    assert got.dtype == np.float32 and np.array_equal(got, want)
    assert model.embed([]).shape == (0, model.features)


@pytest.mark.parametrize("mode", ["RGB", "L", "1", "P", "RGBA", "LA", "I;16", "turned"])
def test_a_pillow_image_is_as_its_file(mode, tmp_path):
    image, file, exif = PIL.Image.fromarray(NOISE), tmp_path / "image.png", PIL.Image.Exif()
    if mode == "turned":
        exif[0x112], file = 6, tmp_path / "image.webp"
    elif mode == "I;16":
        image = PIL.Image.fromarray(NOISE[..., 0].astype(np.uint16) * 257)
    else:
        image = image.convert(mode)
    if "A" in mode:
        image.putalpha(PIL.Image.fromarray(NOISE[..., 1]))
    image.save(file, exif=exif, lossless=True)
    with pupil.load(GIVEN / "masks") as model, PIL.Image.open(file) as opened:
        from_file, from_pillow = model.predict([file, opened])
    assert np.array_equal(from_file.mask, from_pillow.mask) and from_file.mask.shape == ((90, 70) if mode == "turned" else (70, 90))


def test_arrays(model, noise):
    want = model.embed(noise)
    assert np.array_equal(model.embed(NOISE), want)
    assert np.array_equal(model.embed(np.stack([NOISE] * 3)), np.repeat(want, 3, 0))
    assert np.array_equal(model.embed(NOISE[..., ::-1].copy()[..., ::-1]), want)
    assert np.array_equal(model.embed(NOISE[..., 0]), model.embed(NOISE[..., :1]))


@pytest.mark.parametrize(
    ("image", "message"),
    [
        (NOISE / 255, "float64.*uint8"),
        (NOISE.transpose(2, 0, 1), "channels may come first"),
        (NOISE[:3], "channels may come first"),
        (np.zeros((9, 9, 4), np.uint8), "in RGB"),
        (np.zeros((9, 28, 28), np.uint8), "a list of such arrays"),
        (np.zeros((0, 9), np.uint8), "shape"),
        (PIL.Image.new("F", (9, 9)), "mode F"),
        (None, "NoneType"),
        (b"no image", "^image 0: "),
        ([NOISE, b""], "^image 1: "),
    ],
)
def test_a_wrong_image_is_named(model, image, message):
    with pytest.raises(pupil.ImageError, match=message):
        model.predict(image)


def test_broken_images_can_be_skipped(model, noise):
    broken = noise.with_name("broken.png")
    broken.write_bytes(noise.read_bytes()[:200])
    for images in (noise.parent, [broken, noise]):
        with pytest.raises(pupil.ImageError, match=r"broken\.png"):
            model.predict(images)
        with pytest.warns(match=r"left out.*broken\.png"):
            assert [p.name for p in model.predict(images, broken="skip")] == [str(noise)]


def test_errors_have_pupils_message(model):
    with pytest.raises(pupil.UsageError, match="nowhere"):
        pupil.load("nowhere/student")
    with pytest.raises(pupil.UsageError, match=r"nowhere\.jpg"):
        model.predict("nowhere.jpg")
    with pytest.raises(pupil.UsageError, match="give 1 to 1000"):
        model.predict(NOISE, top=0)
    with pytest.raises(pupil.UsageError, match="does not apply"):
        model.predict(NOISE, threshold=0.5)
    with pytest.raises(pupil.UsageError, match="no gallery; load it with gallery="):
        model.identify(NOISE)
    with pytest.raises(TypeError, match="did you mean 'threads'"):
        pupil.load(GIVEN / "classes", thread=1)
    with pytest.raises(TypeError, match="give threshold="):
        model(NOISE, conf=0.5)
    with pytest.raises(pupil.UsageError, match=r"^keep_size= has no effect without keep_unsure="):
        pupil.load(GIVEN / "classes", keep_size="1GB")


@pytest.mark.parametrize(("name", "classes"), [("boxes", None), ("owlvit", ["cat"])])
def test_boxes(name, classes, noise):
    [want] = worker("predict", GIVEN / name, noise, *(["--classes=cat"] if classes else []))
    with pupil.load(GIVEN / name, classes=classes) as model:
        for p in model.predict([NOISE, noise.parent]):
            assert len(p.xyxy) > 0 and np.array_equal(p.xyxy, np.float32([b["box"] for b in want["boxes"]]))
            assert [model.classes[k] for k in p.class_id] == p.class_name == [b["class"] for b in want["boxes"]]
            assert "<img" in p._repr_html_() and json.loads(json.dumps(p.to_dict()))["xyxy"] == p.xyxy.tolist()
        assert model.predict(NOISE, threshold=1)[0].xyxy.shape == (0, 4)


def test_masks(noise, tmp_path):
    worker("predict", GIVEN / "masks", noise, "--masks", tmp_path / "masks")
    with pupil.load(GIVEN / "masks") as model:
        [p] = model.predict(noise)
        with pytest.raises(pupil.UsageError, match=r"task is masks; use predict$"):
            model.embed(noise)
    assert np.array_equal(p.mask, PIL.Image.open(io.BytesIO((tmp_path / "masks/noise.png").read_bytes())))
    assert "<img" in p._repr_html_() and np.array_equal(p.mask, PIL.Image.open(io.BytesIO(base64.b64decode(p.to_dict()["mask"]))))


@pytest.mark.parametrize("task", ["tags", "number"])
def test_heads(task, photos, tmp_path):
    labels = {"Bag": ("carried", 1), "Sneaker": ("worn;laced", 5), "Trouser": ("worn", 9)}
    rows = [f"{file.relative_to(photos)},{labels[file.parent.name][task == 'number']}\n" for file in photos.glob("*/*")]
    (tmp_path / "labels.csv").write_text("file,label\n" + "".join(rows))
    student = shutil.copytree(GIVEN / "classes", tmp_path / "student")
    worker("fit-head", student, photos, "--labels", tmp_path / "labels.csv", "--task", task)
    want = worker("predict", student, photos / "Sneaker")[0]
    with pupil.load(student) as model:
        [p] = model.predict(want["name"])
    if task == "tags":
        assert (p.tags, p.scores) == (want["tags"], want["scores"]) and "laced" in p.tags
    else:
        assert (p.value, list(p.range)) == (want["value"], want["range"])


def test_identify(photos, tmp_path):
    worker("enroll", GIVEN / "classes", photos, "--gallery", tmp_path / "gallery")
    with pupil.load(GIVEN / "classes", gallery=tmp_path / "gallery") as model:
        assert {p.label for p in model.identify(photos / "Bag")} == {"Bag"}


def test_an_answer_is_drawn_and_sent(model, noise):
    for image in (noise, noise.read_bytes(), NOISE, [NOISE]):
        [p] = model(image)
        assert json.loads(json.dumps(dataclasses.asdict(p))) == p.to_dict() and p.to_dict()["label"] == p.label
        p.save(drawn := noise.with_name("drawn.png"))
        assert np.array_equal(np.asarray(PIL.Image.open(drawn))[30:], NOISE[30:]) and not np.array_equal(p.plot(), NOISE)
    assert np.array_equal(model(NOISE[..., ::-1], bgr=True)[0].plot(), p.plot())
    with pytest.raises(pupil.Error, match="is the image itself"):
        model(noise)[0].save(noise)
    with pytest.raises(pupil.Error, match="give the image to plot"):
        next(model.stream(GIVEN / "clothes.tar")).plot()


def test_score(model, photos):
    right = [p.label == Path(p.name).parent.name for p in model(photos)]
    score = model.score(photos)
    assert (score.measure, score.images, score.value) == ("accuracy", 60, sum(right) / 60) and 0 < score.margin < 0.2
    pairs = Counter((Path(p.name).parent.name, p.label) for p in model(photos))
    assert {(label, answer): n for answer, labels in score.confusion.items() for label, n in labels.items() if n} == pairs
    [bags] = [row for row in score.classes if row["class"] == "Bag"]
    given = sum(n for (_, answer), n in pairs.items() if answer == "Bag")
    assert bags == {"class": "Bag", "images": 20, "recall": pairs["Bag", "Bag"] / 20, "precision": pairs["Bag", "Bag"] / given}
    bags["class"] = "<b>"
    assert "<td>&lt;b&gt;</td><td>20</td>" in score._repr_html_() and "<b>" not in score._repr_html_()
    with pytest.raises(pupil.UsageError, match="has no labels"):
        model.score(photos, labels="none")


def test_compare(model, photos, tmp_path):
    """A copy that takes bags for sneakers is worse, which is a result and no error."""
    config = shutil.copytree(GIVEN / "classes", tmp_path / "swapped") / "config.json"
    config.write_text(config.read_text().replace('"Bag"', '"?"').replace('"Sneaker"', '"Bag"').replace('"?"', '"Sneaker"'))
    result = pupil.compare(config.parent, GIVEN / "classes", photos, html=tmp_path / "changes.html")
    assert (result.verdict, result.measure, result.images) == ("worse", "accuracy", 60) and result.old - result.new > result.margin > 0
    assert len(result.details["changes"]) == result.details["changed"] and "<img" in (tmp_path / "changes.html").read_text()
    with pupil.load(config.parent, threads=1) as swapped:
        assert [result.decision, pupil.compare(model, swapped, photos).decision] == ["keep", "unknown"]
        assert pupil.compare(model, swapped, photos, assume="intended").decision == "ship"
        assert pupil.compare(swapped, model, photos, assume="intended", max_loss=100).decision == "ship"
    with pupil.load(GIVEN / "classes", size=32) as other, pytest.raises(pupil.UsageError, match="differ in size="):
        pupil.compare(other, model, photos)
    with pytest.raises(pupil.UsageError, match="without a label"):
        pupil.compare(config.parent, GIVEN / "classes", photos, labels="none")


def test_names_stay_text():
    names = ["<b>", 'a, "b"', "--c"]
    with pupil.load(GIVEN / "siglip", classes=names) as model:
        assert model.classes == names
        [p] = model.predict(NOISE)
    p.label = names[0]
    assert "&lt;b&gt;" in p._repr_html_()


def test_export(model, tmp_path):
    summary = model.export(tmp_path / "model.onnx", for_="opencv", rename={"Bag": "Tasche"})
    assert summary["bytes"] == (tmp_path / "model.onnx").stat().st_size and "Tasche" in summary["classes"]


def test_threads_share_a_model(model, photos):
    files = sorted(photos.glob("*/*"))
    with ThreadPoolExecutor(8) as pool:
        assert np.array_equal(np.concatenate(list(pool.map(model.embed, files))), model.embed(files))


def test_a_stream_takes_constant_memory(model):
    def peak(count):
        tracemalloc.start()
        assert sum(1 for _ in islice(model.stream(repeat(NOISE), ahead=True), count)) == count
        most = tracemalloc.get_traced_memory()[1]
        tracemalloc.stop()
        return most

    assert peak(3000) < 2 * peak(300)


def wait_until_gone(path):
    for _ in range(600):
        if not os.path.exists(path):
            return
        time.sleep(0.05)
    pytest.fail(f"{path} is still there")


def test_the_process_is_private_and_ends():
    model = pupil.load(GIVEN / "classes")
    folder = os.path.dirname(model._server.address)
    assert stat.S_IMODE(os.stat(folder).st_mode) == 0o700
    model.close()
    assert not os.path.exists(folder)
    with pytest.raises(pupil.UsageError, match="closed"):
        model.predict(NOISE)
    forgotten = pupil.load(GIVEN / "classes")._server.address
    gc.collect()
    wait_until_gone(forgotten)


def test_a_dead_process_is_an_error():
    with pupil.load(GIVEN / "classes") as model:
        unfinished = model.stream(GIVEN / "clothes.tar", top=10)
        next(unfinished)
        model._server.command.process.kill()
        with pytest.raises(pupil.Error, match="has ended"):
            list(unfinished)
        with pytest.raises(pupil.Error, match="has ended"):
            model.predict(NOISE)
        shutil.rmtree(os.path.dirname(model._server.address))


def test_the_process_ends_when_python_is_killed():
    script = "import sys, pupil_vision; m = pupil_vision.load(sys.argv[1]); print(m._server.address, flush=True); sys.stdin.read()"
    with subprocess.Popen([sys.executable, "-c", script, GIVEN / "classes"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as python:
        socket = python.stdout.readline().strip()
        assert os.path.exists(socket)
        python.send_signal(signal.SIGKILL)
    wait_until_gone(os.path.dirname(socket))
