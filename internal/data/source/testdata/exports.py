"""Writes exports.zip: one small dataset of grey squares, as the labelling tools export it.

    pip install datasets datumaro fiftyone label-studio-sdk
    python internal/data/source/testdata/exports.py

FiftyOne needs MongoDB: set FIFTYONE_DATABASE_URI if its package has none for your system. versions.txt in the archive lists the tools.
Cats are dark and dogs are light, so a test can check every label. No image is an owl: that class marks guesses and cancelled work.
"""

import json
import os
import shutil
import tempfile
import zipfile
from importlib.metadata import version
from pathlib import Path
from typing import Any, NamedTuple

from PIL import Image

os.environ.update(FIFTYONE_DO_NOT_TRACK="true", HF_HUB_OFFLINE="1")

CLASSES = ["cat", "dog", "owl"]
QUALITIES = ["sharp", "blurred"]


class Item(NamedTuple):
    number: int
    split: str
    species: str | None

    @property
    def path(self) -> str:
        return f"originals/p{self.number}.png"

    @property
    def quality(self) -> str:
        return QUALITIES[self.number // 2 % 2]


SPLITS = ["train"] * 4 + ["test"] * 4 + ["default"] * 2
ITEMS = [Item(i, split, CLASSES[i % 2]) for i, split in enumerate(SPLITS)] + [Item(10, "train", None)]


def copy_images(folder: Path) -> None:
    shutil.copytree("originals", folder / "images")


def hugging_face(out: Path) -> None:
    import datasets
    from datasets.table import embed_table_storage
    from datasets.utils.metadata import MetadataConfigs
    from huggingface_hub import DatasetCardData

    species = datasets.ClassLabel(names=CLASSES)
    box = datasets.List(datasets.Value("float32"))
    columns = {
        "image": (datasets.Image(), lambda item: item.path),
        "mask": (datasets.Image(), lambda item: ITEMS[-1].path),
        "digest": (datasets.Value("binary"), lambda item: b"\x00\x01"),
        "label": (species, lambda item: item.species),
        "animal": (species, lambda item: item.species),
        "prediction": (species, lambda item: "owl"),
        "quality": (datasets.ClassLabel(names=QUALITIES), lambda item: item.quality),
        "category": (datasets.Value("string"), lambda item: "pets"),
        "origin": (datasets.Value("string"), lambda item: "train"),
        "meta": ({"animal": species}, lambda item: {"animal": item.species}),
        "bbox": (box, lambda item: [0, 0, 2, 2]),
        "objects": (datasets.List({"bbox": box, "category": species}), lambda item: [{"bbox": [0, 0, 2, 2], "category": item.species}]),
    }

    def write(name: str, fields: str, items: list[Item] = ITEMS[:4]) -> None:
        features = datasets.Features({field: columns[field][0] for field in fields.split()})
        data = datasets.Dataset.from_dict({field: [columns[field][1](item) for item in items] for field in features}, features)
        data.with_format("arrow").map(embed_table_storage, batched=True).to_parquet(out / f"{name}-00000-of-00001.parquet")  # as push_to_hub does

    write("splits/data/train", "image label origin")
    for split in ["test", "gaussian_noise", "test_blurred"]:
        write(f"splits/data/{split}", "image label origin", ITEMS[4:8])
    for name in ["configurations/small/train", "configurations/large/train", "card/small/first", "card/small/second", "card/large/train"]:
        write(name, "image label")
    card = DatasetCardData()
    large = {"data_files": [{"split": "train", "path": "large/train-*"}]}
    small = {"data_files": [{"split": "train", "path": "small/first-*"}, {"split": "test", "path": ["**/second-*"]}], "default": True}
    MetadataConfigs({"large": large, "small": small}).to_dataset_card_data(card)
    (out / "card/README.md").write_text(f"---\n{card}\n---\n")
    write("box/train", "image label bbox")
    write("objects/train", "image objects")
    write("mask/train", "digest mask image label")
    write("nested/train", "image meta")
    write("predictions/train", "image prediction animal category")
    write("questions/train", "image animal quality category")


def datumaro(out: Path) -> None:
    import datumaro as dm

    labels = dm.LabelCategories.from_iterable([(name, "", {"quality"}) for name in CLASSES])

    def dataset(form: str, boxes: bool) -> dm.Dataset:
        items = []
        for item in ITEMS:
            annotations = [dm.Label(CLASSES.index(item.species), attributes={"quality": item.quality})] if item.species else []
            if boxes:
                annotations.append(dm.Bbox(0, 0, 2, 2, label=2))
            subset = item.split if item.split == "default" else item.split.title()
            name = f"frame_{sum(other.split == item.split for other in ITEMS[: item.number])}"  # each subset counts from 0
            if form in ["cvat", "imagenet_txt"]:  # these keep all images in one folder
                name = f"p{item.number}"
            items.append(dm.DatasetItem(name, subset=subset, media=dm.Image.from_file(item.path), annotations=annotations))
        return dm.Dataset.from_iterable(items, categories={dm.AnnotationType.label: labels})

    for form in ["datumaro", "cvat", "coco_labels", "imagenet_txt", "imagenet_with_subset_dirs"]:
        dataset(form, False).export(str(out / form), form, save_media=True, image_ext=".png")
    for form in ["datumaro", "cvat", "coco"]:
        dataset(form, True).export(str(out / f"{form}-boxes"), form, save_media=True, image_ext=".png")
    dataset("imagenet", False).get_subset("Train").as_dataset().export(str(out / "imagenet"), "imagenet", save_media=True, image_ext=".png")


def fiftyone(out: Path) -> None:
    import fiftyone as fo

    data = fo.Dataset()
    for item in ITEMS:
        sample = fo.Sample(item.path, tags=[item.split, "checked"])
        sample["ground_truth"] = fo.Classification(label=item.species) if item.species else None
        sample["quality"] = fo.Classification(label=item.quality)
        sample["resnet"] = fo.Classification(label="owl", confidence=0.4, logits=[0.1, 0.1, 0.4])
        sample["objects"] = fo.Detections(detections=[fo.Detection(label="owl", bounding_box=[0, 0, 1, 1])])
        data.add_sample(sample)
    data.evaluate_classifications("resnet", gt_field="ground_truth", eval_key="eval")
    types = fo.types
    data.export(str(out / "dataset"), types.FiftyOneDataset)
    data.export(str(out / "legacy"), types.LegacyFiftyOneDataset)
    data.select_fields("resnet").export(str(out / "guesses"), types.FiftyOneDataset)
    data.export(str(out / "tree"), types.ImageClassificationDirectoryTree, label_field="ground_truth")
    data.export(str(out / "labels"), types.FiftyOneImageClassificationDataset, label_field="ground_truth", classes=CLASSES)
    data.export(str(out / "csv"), types.CSVDataset, fields=["filepath", "resnet.label", "ground_truth.label", "quality.label"], export_media=True)
    data.rename_sample_field("ground_truth", "animal")
    data.export(str(out / "questions"), types.FiftyOneDataset)
    data.delete()


def label_studio(out: Path) -> None:
    from label_studio_sdk.converter import Converter

    def question(name: str, choices: list[str]) -> str:
        return f'<Choices name="{name}" toName="image">' + "".join(f'<Choice value="{c}"/>' for c in choices) + "</Choices>"

    def result(name: str, kind: str, value: str, **place: int) -> dict[str, Any]:
        return {"from_name": name, "to_name": "image", "type": kind, "value": {kind: [value], **place}}

    def annotation(results: list[dict[str, Any]], cancelled: bool) -> dict[str, Any]:
        return {"id": 1, "completed_by": 1, "result": results, "was_cancelled": cancelled, "ground_truth": False, "lead_time": 2.5}

    config = f"""<View><Image name="image" value="$image"/>{question("animal", CLASSES)}{question("quality", QUALITIES)}
        <RectangleLabels name="label" toName="image"><Label value="owl"/></RectangleLabels></View>"""
    owl = [result("animal", "choices", "owl")]
    for project in ["one", "questions", "boxes"]:
        tasks = []
        for item in ITEMS:
            annotations = [annotation(owl, True)]
            if item.species:
                results = [result("animal", "choices", item.species)]
                if project == "questions":
                    results.append(result("quality", "choices", item.quality))
                if project == "boxes":
                    results.append(result("label", "rectanglelabels", "owl", x=0, y=0, width=50, height=50))
                annotations.append(annotation(results, False))
            data = {"image": f"/data/upload/1/0a1b2c3d-p{item.number}.png"}
            tasks.append({"id": item.number + 1, "data": data, "annotations": annotations, "drafts": [{"result": owl}], "predictions": [{"result": owl}]})
        Path("tasks.json").write_text(json.dumps(tasks))  # the server's part, which the converter takes as its input
        for form in ["JSON", "JSON_MIN", "CSV"]:
            folder = out / f"{project}-{form.lower()}"
            copy_images(folder)
            Converter(config, ".", download_resources=False).convert("tasks.json", str(folder), form, is_dir=False)


def main() -> None:
    target = Path(__file__).resolve().with_suffix(".zip")
    with tempfile.TemporaryDirectory() as work, zipfile.ZipFile(target, "w") as archive:
        os.chdir(work)
        os.mkdir("originals")
        for item in ITEMS:
            Image.new("L", (4, 4), {"cat": 0, None: 100, "dog": 200}[item.species] + item.number).save(item.path)
        for tool in [hugging_face, datumaro, fiftyone, label_studio]:
            tool(Path("out", tool.__name__))
        Path("out/versions.txt").write_text("".join(f"{p} {version(p)}\n" for p in ["datasets", "datumaro", "fiftyone", "label-studio-sdk"]))
        for file in sorted(filter(Path.is_file, Path("out").rglob("*"))):
            archive.writestr(zipfile.ZipInfo(file.relative_to("out").as_posix()), file.read_bytes(), zipfile.ZIP_DEFLATED)


if __name__ == "__main__":
    main()
