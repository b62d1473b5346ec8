"""The round trip with a real Label Studio: predictions appear, are accepted and exported, and an update learns them."""

import base64
import http.server
import json
import os
import random
import socket
import subprocess
import threading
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
        "LOCAL_FILES_SERVING_ENABLED": "true",
        "LOCAL_FILES_DOCUMENT_ROOT": str(tmp_path_factory.getbasetemp()),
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


@pytest.fixture(scope="module")
def finder(tmp_path_factory):
    return first_student(tmp_path_factory.mktemp("finder"), "boxes")


def control(tag, name, *labels, to="picture"):
    return f'<{tag} name="{name}" toName="{to}">' + "".join(f"<Label {label}/>" for label in labels) + f"</{tag}>"


PICTURE, BOXES = '<Image name="picture" value="$url"/>', control("RectangleLabels", "kind", 'value="blue"', 'value="red"')


def new_project(interface, tasks=()):
    project = api("POST", "projects", json={"title": "a project", "label_config": f"<View>{interface}</View>"})["id"]
    if tasks:
        api("POST", f"projects/{project}/import", json=tasks)
    return project


def retrieve(project, backend):
    """Connects a backend, and returns its ID and the project's export with all predictions accepted."""
    connected = api("POST", "ml", json={"project": project, "title": "Pupil", "url": backend + "/label-studio", "is_interactive": True})
    for action in ("retrieve_tasks_predictions", "predictions_to_annotations"):
        selection = {"selectedItems": {"all": True, "excluded": []}, "model_version": connected["model_version"]}
        api("POST", f"dm/actions?id={action}&project={project}", json=selection)
    return connected["id"], api("GET", f"projects/{project}/export?exportType=JSON")


def inline(file):
    return "data:image/png;base64," + base64.b64encode(file.read_bytes()).decode()


def test_storages(finder, personal_token, tmp_path, capfd):
    paint(tmp_path / "new", "boxes", 1)
    file, asked = tmp_path / "new/new 0.png", []

    class Bucket(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            asked.append(self.headers.get("Authorization", ""))
            body = file.read_bytes() if ".png" in self.path else b"<ListBucketResult><KeyCount>1</KeyCount></ListBucketResult>"
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body * (self.command == "GET"))

        do_HEAD = do_GET

        def log_message(self, *_):  # which would have the signature
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Bucket) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        bucket = f"http://127.0.0.1:{server.server_port}"
        local = f"/data/local-files/?d={tmp_path.name}/new/new 0.png"
        own = {"s3://proxied/a.png", local, "http://localhost:8080" + local, inline(file)}
        others = {"s3://signed/a.png", bucket + "/a.png"}
        for flags, want in ([], own), (["--label-studio-images", bucket], own | others):
            project = new_project(PICTURE + BOXES)
            api("POST", "storages/localfiles", json={"project": project, "path": str(file.parent)})
            for name in ("signed", "proxied"):
                keys = {"aws_access_key_id": "id", "aws_secret_access_key": "secret", "region_name": "us-east-1", "s3_endpoint": bucket}
                api("POST", "storages/s3", json={"project": project, "bucket": name, "presign": name == "signed", **keys})
            api("POST", f"projects/{project}/import", json=[{"url": url} for url in own | others])
            with serving(finder.student, "--label-studio", URL, *flags, PUPIL_LABEL_STUDIO_TOKEN=personal_token) as backend:
                assert {item["data"]["url"] for item in retrieve(project, backend)[1]} == want
        server.shutdown()
    log = capfd.readouterr().err
    assert "pre-signed" in log and "Signature" not in log
    assert all(header == "" or header.startswith("AWS") for header in asked)


def test_a_large_project_and_the_editor(finder, personal_token, tmp_path):
    paint(tmp_path / "new", "boxes", 1)
    project = new_project(PICTURE + BOXES, [{"url": inline(tmp_path / "new/new 0.png"), "notes": "x" * 2**21}] * 10)
    with serving(finder.student, "--label-studio", URL) as backend:
        connected, export = retrieve(project, backend)
        assert len(export) == 10
        for context in {"context": {"result": []}}, {}:
            suggested = api("POST", f"ml/{connected}/interactive-annotating", json={"task": export[0]["id"], **context})["data"]["result"]
            assert suggested and suggested == export[0]["annotations"][0]["result"]


@pytest.mark.parametrize(
    "interface",
    [
        PICTURE + control("RectangleLabels", "cold", 'value="Blue"') + control("RectangleLabels", "warm", 'value="Red"'),
        PICTURE + control("RectangleLabels", "kind", 'value="Cold" predicted_values="blue"', 'value="red" alias="2"'),
        PICTURE + control("Rectangle", "box") + control("Labels", "kind", 'value="blue"', 'value="red"'),
        PICTURE + '<RectangleLabels name="kind" toName="picture" value="$labels"/>',
        '<Image name="picture" valueList="$pages"/>' + BOXES,
        '<Image name="picture" value="$shot.url"/>' + BOXES,
    ],
    ids=["two controls", "aliases", "labels apart", "labels from the task", "pages", "a nested field"],
)
def test_other_interfaces(interface, finder, personal_token, tmp_path):
    truth = paint(tmp_path / "new", "boxes", 12)
    urls = [f"/data/local-files/?d={tmp_path.name}/new/{name}" for name in truth]
    tasks = [{"shot": {"url": url}} if "$shot" in interface else {"url": url, "labels": [{"value": colour} for colour in COLOURS]} for url in urls]
    project = new_project(interface, [{"pages": urls[:6]}, {"pages": urls[6:]}] if "$pages" in interface else tasks)
    api("POST", "storages/localfiles", json={"project": project, "path": str(tmp_path / "new")})
    with serving(finder.student, "--label-studio", URL, PUPIL_LABEL_STUDIO_TOKEN=LEGACY_TOKEN) as backend:
        (tmp_path / "export.json").write_text(json.dumps(retrieve(project, backend)[1]))
    small = {"hold_out": 0, "minutes": 0.2, "set": {"epochs": 0, "steps": 2}}
    newer = pupil.update(finder, tmp_path / "new", tmp_path / "second", labels=tmp_path / "export.json", **small)
    old, new = (json.loads((tmp_path / run.folder / "job/train/manifest.json").read_text()) for run in (finder, newer))
    assert (new["classes"], new["count"]) == (old["classes"], old["count"] + len(truth))


def test_a_taxonomy_with_aliases(personal_token, tmp_path):
    first, truth = first_student(tmp_path, "classes"), paint(tmp_path / "new", "classes", 12)
    colours = '<Choice value="Colours" alias="c"><Choice value="Blue" alias="1"/><Choice value="Red" alias="2"/></Choice>'
    tasks = [{"url": f"/data/local-files/?d={tmp_path.name}/new/{name}"} for name in truth]
    project = new_project(f'{PICTURE}<Taxonomy name="kind" toName="picture">{colours}</Taxonomy>', tasks)
    api("POST", "storages/localfiles", json={"project": project, "path": str(tmp_path / "new")})
    with serving(first.student, "--label-studio", URL, PUPIL_LABEL_STUDIO_TOKEN=LEGACY_TOKEN) as backend:
        (tmp_path / "export.json").write_text(json.dumps(retrieve(project, backend)[1]))
    newer = pupil.update(first, tmp_path / "new", labels=tmp_path / "export.json", hold_out=0, minutes=0.2, set={"epochs": 0, "steps": 2})
    old, new = (json.loads((tmp_path / run.folder / "job/train/manifest.json").read_text()) for run in (first, newer))
    assert (new["classes"], new["count"]) == (COLOURS, old["count"] + len(truth))
