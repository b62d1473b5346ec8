"""Write coco.json: random labels and detections, and what pycocotools makes of them.

pycocotools 2.0.11 made it: python3 internal/task/boxes/testdata/coco.py
"""
import json
import os

import numpy
from pycocotools.coco import COCO
from pycocotools.cocoeval import COCOeval

SIDE, CLASSES = 128, 3  # nothing is labelled with the last class


def clipped(box):
    x0, y0 = (int(min(max(v, 0), SIDE - 1)) for v in box[:2])
    return [x0, y0, int(min(max(box[2], x0 + 1), SIDE)), int(min(max(box[3], y0 + 1), SIDE))]


def anywhere(r, longest):
    corner = r.integers(0, SIDE - 8, 2)
    return clipped([*corner, *(corner + r.integers(6, longest, 2))])


def image(r, objects, noise):
    """Labels are [class, crowd, box...], and detections [class, percent, box...]. Whole numbers make ties."""
    labels = [[int(r.integers(2)), 0, *anywhere(r, 40)] for _ in range(objects)]
    labels += [[int(r.integers(2)), 1, *anywhere(r, 90)] for _ in range(r.integers(2))]
    found = [[k, int(r.integers(20, 100)), *clipped(box + r.normal(0, 1.5, 4))] for k, _, *box in labels for _ in range(r.integers(3))]
    found += [[int(r.integers(CLASSES)), int(r.integers(2, 70)), *anywhere(r, 30)] for _ in range(4)]
    found += [[0, int(r.integers(30, 90)), *anywhere(r, 12)] for _ in range(noise)]
    return {"labels": labels, "found": sorted(found, key=lambda f: -f[1])}


def entry(number, k, x0, y0, x1, y1):
    return {"image_id": number, "category_id": k, "bbox": [x0, y0, x1 - x0, y1 - y0], "area": (x1 - x0) * (y1 - y0)}


cases = []
for seed, shapes in enumerate([[(5, 0)] * 8 + [(0, 0)], [(30, 0), (20, 120)]]):
    r = numpy.random.default_rng(seed)
    images = [image(r, *shape) for shape in shapes]
    labels = [entry(i, k, *box) | {"iscrowd": crowd} for i, m in enumerate(images) for k, crowd, *box in m["labels"]]
    truth = COCO()
    truth.dataset = {
        "info": {},
        "images": [{"id": i} for i in range(len(images))],
        "categories": [{"id": k} for k in range(CLASSES)],
        "annotations": [label | {"id": n + 1} for n, label in enumerate(labels)],
    }
    truth.createIndex()
    found = [entry(i, k, *box) | {"score": percent / 100} for i, m in enumerate(images) for k, percent, *box in m["found"]]
    e = COCOeval(truth, truth.loadRes(found), "bbox")
    e.evaluate()
    e.accumulate()
    e.summarize()
    cases.append({"images": images, "ap": e.stats[0], "ap50": e.stats[1], "classes": e.eval["precision"][0, :, :2, 0, 2].mean(0).tolist()})

with open(os.path.join(os.path.dirname(__file__), "coco.json"), "w") as f:
    json.dump(cases, f, separators=(",", ":"))
    f.write("\n")
