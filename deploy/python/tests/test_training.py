import os
import pty
import signal
import subprocess
import sys

import pytest

import pupil_vision as pupil
from pupil_vision._command import flags
from pupil_vision._coordinator import Train
from pupil_vision._wording import translate

SMALL = {"teacher": "none", "start_from": "none", "minutes": 1, "set": {"epochs": 0, "steps": 150}}


def test_keywords_become_flags():
    keywords = {"for_": "frigate", "best": True, "small": False, "max_ms": 2.5, "cores": None, "classes": ("a,b", "c"), "set": {"x.y": [1, 2], "z": True}}
    want = ["--for=frigate", "--best=true", "--small=false", "--max-ms=2.5", '--classes="a,b",c', "--set=x.y=[1, 2]", "--set=z=true"]
    assert list(flags(Train, keywords)) == want
    with pytest.raises(TypeError, match="minutes cannot be a list"):
        list(flags(Train, {"minutes": [1]}))


@pytest.mark.parametrize(
    ("message", "want"),
    [
        ("--minutes is 0; see coordinator train --help", "minutes= is 0"),
        ("pass --task boxes, --max-ms 2.5 or --small=false", "pass task='boxes', max_ms=2.5 or small=False"),
        ("try --set optimizer.learning_rate=0.001.", "try set={'optimizer.learning_rate': '0.001'}."),
        ("Use it:\n  worker predict 'my run/best' IMAGES\n", "Use it:\n  pupil.load('my run/best').predict(IMAGES)\n"),
        ("go on: coordinator train a b --small --start-from c --best", "go on: pupil.train('a', 'b', small=True, start_from='c', best=True)"),
        ("use coordinator train --integer", "use pupil.train integer=True"),
        ("To get the teacher:  worker eval run --best=teacher", "To get the teacher:  pupil eval run --best=teacher"),
        ("photos/--best.jpg and a--site are broken", "photos/--best.jpg and a--site are broken"),
    ],
)
def test_messages_are_in_pythons_terms(message, want):
    assert translate(message) == want


def test_errors_have_pupils_message(photos, tmp_path):
    with pytest.raises(TypeError, match="fit minutes="):
        pupil.train(photos, tmp_path / "run", epochs=3)
    with pytest.raises(pupil.UsageError, match="needs for_cluster=True"):
        pupil.train(photos, tmp_path / "run", run="name")
    with pytest.raises(pupil.UsageError, match="-nowhere"):
        pupil.train("-nowhere", tmp_path / "run", **SMALL)


def test_an_interrupt_saves_and_the_same_call_continues(photos, tmp_path, capsys):
    folder, (screen, terminal) = tmp_path / "run", pty.openpty()
    script = f"import sys, pupil_vision; pupil_vision.train(sys.argv[1], sys.argv[2], **{SMALL})"
    with subprocess.Popen([sys.executable, "-c", script, photos, folder], stderr=terminal) as python:
        os.close(terminal)
        shown = b""
        while b"] step " not in shown:  # the bar
            shown += os.read(screen, 1000)
        python.send_signal(signal.SIGINT)
    os.close(screen)
    assert python.returncode == -signal.SIGINT and not (folder / "student").exists()

    run = pupil.train(photos, folder, **SMALL)
    said = capsys.readouterr().err
    assert "step" in said and "% right" in said and ").predict(IMAGES)" in said and "resum" in (folder / "train.log").read_text()
    assert (run.student, run.measure, run.summary["steps"]) == (str(folder / "student"), "accuracy", 150) and run.score > 0.6
    assert run.findings[0][:20] in run._repr_html_()

    (tmp_path / "week").mkdir()
    same = pupil.update(run, tmp_path / "week")
    assert same.nothing_new and not run.nothing_new and (same.folder, same.student) == (run.folder, run.student)

    newer = pupil.update(run, photos, tmp_path / "newer", teacher="none", minutes=0.1, set={"epochs": 0, "steps": 5})
    with pupil.load(newer) as model:
        assert model.classes == ["Bag", "Sneaker", "Trouser"]
