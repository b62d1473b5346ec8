import nbclient
import nbformat
import numpy as np
import pandas
import pytest
import supervision
from conftest import GIVEN

import pupil_vision as pupil


@pytest.mark.parametrize(("task", "annotator"), [("boxes", supervision.BoxAnnotator), ("masks", supervision.MaskAnnotator)])
def test_supervision_takes_the_arrays(task, annotator):
    image = np.random.default_rng(1).integers(0, 256, (70, 90, 3), np.uint8)
    with pupil.load(GIVEN / task) as model:
        found = supervision.Detections(**model.predict(image)[0].detections)
        if task == "boxes":
            assert len(supervision.Detections(**model.predict(image, threshold=1)[0].detections)) == 0
    assert len(found) > 0 and not np.array_equal(annotator().annotate(image.copy(), found), image)
    assert supervision.LabelAnnotator().annotate(image.copy(), found).shape == image.shape
    if task == "masks":
        assert np.array_equal(found.xyxy, supervision.mask_to_xyxy(found.mask))


def test_pandas_takes_a_score(model, photos):
    score = model.score(photos)
    classes, confusion = pandas.DataFrame(score.classes).set_index("class"), pandas.DataFrame(score.confusion)
    assert confusion.sum(axis="columns").equals(classes["images"].rename_axis(None)) and confusion.loc["Bag"].sum() == 20
    assert np.trace(confusion) / 60 == score.value


def test_the_notebook(photos, tmp_path):
    (tmp_path / "photos").symlink_to(photos)
    notebook, bars = nbformat.read(GIVEN / "example.ipynb", 4), []

    class Client(nbclient.NotebookClient):
        def process_message(self, message, *rest):
            bars.append("<progress" in str(message["content"]))
            return super().process_message(message, *rest)

    Client(notebook, resources={"metadata": {"path": tmp_path}}).execute()
    shown = [output.get("data", {}).get("text/html", "") for cell in notebook.cells for output in cell.get("outputs", [])]
    assert any(bars) and sum("<figure" in html for html in shown) == 2 and any("<img" in html for html in shown)
    assert (tmp_path / "model.onnx").exists()
