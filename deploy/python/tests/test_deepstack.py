"""Asks worker serve with the client that Home Assistant's integration uses."""

import deepstack.core as deepstack
import numpy as np
import PIL.Image
import pytest
from conftest import GIVEN, serving, worker

TOKEN = "0123456789abcdef"


@pytest.mark.parametrize("custom_model", ["", "birds"])
def test_the_boxes_are_those_of_predict(custom_model, tmp_path):
    file, tokens = tmp_path / "frame.jpg", tmp_path / "tokens"
    PIL.Image.fromarray(np.random.default_rng(1).integers(0, 256, (70, 90, 3), np.uint8)).save(file)
    tokens.write_text(TOKEN)
    [want] = worker("predict", GIVEN / "boxes", file, "--threshold=0.1")
    with serving(GIVEN / "boxes", "--tokens-file", tokens) as url:
        settings = {"ip": "127.0.0.1", "port": url.rpartition(":")[2], "min_confidence": 0.1, "custom_model": custom_model}
        got = deepstack.DeepstackObject(api_key=TOKEN, **settings).detect(file.read_bytes())
        with pytest.raises(deepstack.DeepstackException, match="401"):
            deepstack.DeepstackObject(**settings).detect(file.read_bytes())
    assert got and deepstack.get_objects_summary(got) == want["counts"]
    assert np.allclose([[b["x_min"], b["y_min"], b["x_max"], b["y_max"]] for b in got], [b["box"] for b in want["boxes"]], atol=0.51)
