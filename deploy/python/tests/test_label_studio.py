"""The round trip with a real Label Studio: predictions appear, are accepted and exported, and an update learns them."""

import json
import os
import random
import socket
import subprocess
import time

import PIL.Image
import PIL.ImageDraw
import pytest
import requests
from conftest import GIVEN, serving

import pupil_vision as pupil

URL, LEGACY_TOKEN, PASSWORD = "http://127.0.0.1:8080", "a" * 40, "0123456789abcdef"
COLOURS = ["blue", "red"]
CONTROLS = {"classes": "Choices", "tags": "Choices", "boxes": "RectangleLabels"}


def api(method, path, **more):
    response = requests.request(method, f"{URL}/api/{path}", headers={"Authorization": "Token " + LEGACY_TOKEN}, timeout=300, **more)
    assert response.ok, response.text
    return response.json()


@pytest.fixture(scope="module")
def personal_token(tmp_path_factory):
    """Starts Label Studio."""
    assert [name for _, name in socket.if_nameindex()] == ["lo"], "Label Studio must have a network namespace of its own"
    home = tmp_path_factory.mktemp("label-studio")
    command = [os.environ["LABEL_STUDIO"], "start", "--no-browser", "--internal-host=127.0.0.1", f"--data-dir={home}"]
    command += ["--username=user@example.com", "--password=" + PASSWORD, "--user-token=" + LEGACY_TOKEN, "--enable-legacy-api-token"]
    settings = {
        "HOME": str(home),
        "PYTHONPATH": "",
        "ML_BLOCK_LOCAL_IP": "false",
        "SSRF_PROTECTION_ENABLED": "false",
        "COLLECT_ANALYTICS": "false",
        "LATEST_VERSION_CHECK": "false",
        "SENTRY_DSN": "",
    }
    with subprocess.Popen(command, env=os.environ | settings) as server:
        try:
            while True:
                assert server.poll() is None
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", 8080)) == 0:
                        break
                time.sleep(0.5)
            yield api("POST", "token/")["token"]
        finally:
            server.kill()


def paint(folder, task, count):
    """Writes images with coloured squares, and returns each one's boxes by their colours."""
    folder.mkdir()
    chance, truth = random.Random(folder.name), {}
    for number in range(count):
        image, boxes = PIL.Image.new("RGB", (96, 64), tuple(chance.randrange(100, 140) for _ in range(3))), {}
        for place, colour in enumerate(chance.sample(COLOURS, 1 if task == "classes" else chance.choice([1, 1, 2]))):
            left, top = 48 * ((place + number) % 2) + chance.randrange(16), chance.randrange(32)
            boxes[colour] = (left, top, left + 30, top + 30)
            PIL.ImageDraw.Draw(image).rectangle((left, top, left + 29, top + 29), colour)
        image.save(folder / f"{folder.name} {number}.png")
        truth[f"{folder.name} {number}.png"] = boxes
    return truth


def first_student(folder, task):
    rows = ["filename,class,xmin,ymin,xmax,ymax" if task == "boxes" else "file,label"]
    for name, boxes in paint(folder / "old", task, 80).items():
        rows += [f"{name},{colour},{','.join(map(str, box))}" for colour, box in boxes.items()] if task == "boxes" else [f"{name},{';'.join(boxes)}"]
    (folder / "old.csv").write_text("\n".join(rows))
    small = {"teacher": "none", "start_from": "none", "minutes": 1, "set": {"epochs": 0, "steps": 300}}
    return pupil.train(folder / "old", folder / "first", labels=folder / "old.csv", task=task, **small)


def accept_predictions(images, task, token, *model):
    """Uploads images into a new project, accepts the model's predictions for them, and returns the export."""
    control, label = CONTROLS[task], "Label" if task == "boxes" else "Choice"
    labels, several = "".join(f'<{label} value="{colour}"/>' for colour in COLOURS), ' choice="multiple"' * (task == "tags")
    interface = f'<View><Image name="picture" value="$url"/><{control} name="kind" toName="picture"{several}>{labels}</{control}></View>'
    project = api("POST", "projects", json={"title": task, "label_config": interface})["id"]
    api("POST", f"projects/{project}/import", files={file.name: (file.name, file.read_bytes()) for file in images.iterdir()})
    (images.parent / "tokens").write_text(PASSWORD)
    with serving(*model, "--label-studio", URL, "--tokens-file", images.parent / "tokens", PUPIL_LABEL_STUDIO_TOKEN=token) as backend:
        login = {"auth_method": "BASIC_AUTH", "basic_auth_user": "anyone", "basic_auth_pass": PASSWORD}
        version = api("POST", "ml", json={"project": project, "title": "Pupil", "url": backend + "/label-studio", **login})["model_version"]
        for action in ("retrieve_tasks_predictions", "predictions_to_annotations"):
            api("POST", f"dm/actions?id={action}&project={project}", json={"selectedItems": {"all": True, "excluded": []}, "model_version": version})
    return api("GET", f"projects/{project}/export?exportType=JSON")


@pytest.mark.parametrize("task", CONTROLS)
def test_round_trip(task, personal_token, tmp_path):
    first, truth = first_student(tmp_path, task), paint(tmp_path / "new", task, 20)  # more than a request may have
    export = accept_predictions(tmp_path / "new", task, personal_token, first.student)
    assert len(export) == len(truth)
    right = 0
    for item in export:
        want, values = truth[item["file_upload"].partition("-")[2].replace("_", " ")], [region["value"] for region in item["annotations"][0]["result"]]
        if task == "boxes":
            found = {v["rectanglelabels"][0]: (0.96 * v["x"], 0.64 * v["y"], 0.96 * (v["x"] + v["width"]), 0.64 * (v["y"] + v["height"])) for v in values}
            right += found.keys() == want.keys() and all(found[colour] == pytest.approx(box, abs=6) for colour, box in want.items())
        else:
            right += {colour for v in values for colour in v["choices"]} == want.keys()
    assert right >= 15

    (tmp_path / "export.json").write_text(json.dumps(export))
    newer = pupil.update(first, tmp_path / "new", labels=tmp_path / "export.json", hold_out=0, minutes=0.2, set={"epochs": 0, "steps": 20})
    counts = [json.loads((tmp_path / run.folder / "job/train/manifest.json").read_text())["count"] for run in (first, newer)]
    assert counts[1] == counts[0] + len(truth)


@pytest.mark.parametrize(("task", "teacher"), [("classes", "siglip"), ("boxes", "owlvit")])
def test_a_teacher_and_words(task, teacher, personal_token, tmp_path):
    paint(tmp_path / "new", task, 3)
    export = accept_predictions(tmp_path / "new", task, LEGACY_TOKEN, GIVEN / teacher, "--classes=blue,red")
    with pupil.load(GIVEN / teacher, classes=COLOURS) as model:
        want = sorted(name for p in model.predict(tmp_path / "new") for name in (p.class_name if task == "boxes" else [p.label]))
    assert want and sorted(region["value"][region["type"]][0] for item in export for region in item["annotations"][0]["result"]) == want
