"""A model behaves under threads, pools, forks and web servers."""

import multiprocessing
import os
import pickle
import subprocess
import sys
from concurrent.futures import ProcessPoolExecutor

import numpy as np
import pytest
from conftest import GIVEN, NOISE

import pupil_vision as pupil


def script(text):
    start = "import os, sys, threading, numpy, pupil_vision\nmodel = pupil_vision.load(sys.argv[1])\nimages = [numpy.zeros((9, 9), 'uint8')] * 50\n"
    return subprocess.run([sys.executable, "-c", start + text, GIVEN / "classes"], stdout=subprocess.PIPE, text=True, check=True, timeout=60).stdout


def test_a_live_source_is_answered_at_once(model):
    buffer, read = NOISE.copy(), []

    def camera():
        for shade in range(20):
            buffer[:] = shade
            read.append(shade)
            yield buffer

    answers = [(answer, len(read)) for answer in model.stream(camera())]
    assert [count for _, count in answers] == list(range(1, 21))
    assert [answer.plot().getpixel((89, 69))[0] for answer, _ in answers] == read


def test_a_thread_outlives_the_main_one():
    assert script("threading.Thread(target=lambda: threading.main_thread().join() or print(len(model(images)))).start()") == "50\n"


@pytest.mark.parametrize("method", ["spawn", "forkserver"])
def test_a_pool_of_processes(model, noise, method):
    with ProcessPoolExecutor(2, multiprocessing.get_context(method)) as pool:
        answers = list(pool.map(model.predict, [noise, NOISE] * 3))
    assert [p.top for [p] in answers] == [model(noise)[0].top] * 6


def test_a_copy_shares_the_process_and_then_starts_its_own():
    with pupil.load(GIVEN / "classes") as model:
        want, stored = model.embed(NOISE), pickle.dumps(model)
        with pickle.loads(stored) as copy:
            assert np.array_equal(copy.embed(NOISE), want) and copy._server.address == model._server.address
        assert np.array_equal(model.embed(NOISE), want)
    with pickle.loads(stored) as copy:
        assert np.array_equal(copy.embed(NOISE), want)
    assert not os.path.exists(copy._server.address)


def test_a_fork_outlives_its_parent():
    text = """
ended, alive = os.pipe()
if not os.fork():
    os.close(alive)
    os.read(ended, 1)
    print(len(model(images)))
"""
    assert script(text) == "50\n"


def test_a_fork_of_another_user():
    """The tests run as root. Their folders are closed to other users, so the fork can only say what is wrong."""
    text = """
if not os.fork():
    os.setuid(65534)
    try:
        model(images)
    except pupil_vision.Error as error:
        print(error, flush=True)
    os._exit(0)
os.wait()
print(len(model(images)))
"""
    said = script(text)
    assert "belongs to another user" in said and said.endswith("\n50\n")
