import os
import pty
import signal
import subprocess
import sys

import pytest

import pupil_vision as pupil
from pupil_vision._command import flags
from pupil_vision._coordinator import Train

SMALL = {"teacher": "none", "start_from": "none", "minutes": 1, "set": {"epochs": 0, "steps": 150}}


def test_keywords_become_flags():
    keywords = {"for_": "frigate", "best": True, "small": False, "max_ms": 2.5, "cores": None, "classes": ("a,b", "c"), "set": {"x.y": [1, 2], "z": True}}
    want = ["--for=frigate", "--best=true", "--small=false", "--max-ms=2.5", '--classes="a,b",c', "--set=x.y=[1, 2]", "--set=z=true"]
    assert list(flags(Train, keywords)) == want
    with pytest.raises(TypeError, match="minutes cannot be a list"):
        list(flags(Train, {"minutes": [1]}))


def test_errors_have_pupils_message(photos, tmp_path):
    with pytest.raises(pupil.UsageError, match="needs --for-cluster"):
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
    assert "step" in capsys.readouterr().err and "resum" in (folder / "train.log").read_text()
    assert (run.student, run.measure, run.summary["steps"]) == (str(folder / "student"), "accuracy", 150) and run.score > 0.6
    assert run.findings[0][:20] in run._repr_html_()

    newer = pupil.update(run, photos, tmp_path / "newer", teacher="none", minutes=0.1, set={"epochs": 0, "steps": 5})
    with pupil.load(newer.student) as model:
        assert model.classes == ["Bag", "Sneaker", "Trouser"]
