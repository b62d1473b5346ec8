"""Writes the files of this folder: pictures, and what timm and transformers make of them.

    $(.ci/peers) -m pip install --target /tmp/extra sentencepiece==0.2.3
    PYTHONPATH=/tmp/extra $(.ci/peers) internal/zoo/trained/testdata/publishers.py

preparations.json has configurations with the SHA-256 of the pixels that the library prepares, features.safetensors the pooled
features of models of the hub, words.json what SigLIP makes of some texts.
"""

import hashlib
import json
import random
from pathlib import Path
from typing import Any

import timm
import torch
import transformers
from PIL import Image, ImageDraw
from safetensors.torch import save_file

HERE = Path(__file__).parent
SIZES = [(331, 250), (190, 263), (640, 427)]
SIGLIP = "google/siglip-base-patch16-224"
TEXTS = ["grey discs", "Soap bubbles, in a café!", "coloured circles"]
MODELS = ["timm/resnet18.a1_in1k", "timm/resnet50.a1_in1k", "microsoft/resnet-50", "facebook/dinov2-small", "google/vit-base-patch16-224", SIGLIP]
TIMM: list[dict[str, Any]] = [
    {},
    {"input_size": [3, 96, 96], "crop_pct": 0.95},
    {"input_size": [3, 96, 96], "crop_pct": 1.0, "interpolation": "bilinear"},
    {"input_size": [3, 65, 65], "crop_mode": "squash"},
]
TRANSFORMERS: list[tuple[str, dict[str, Any]]] = [
    ("ConvNext", {}),
    ("ConvNext", {"size": 224, "resample": 2}),
    ("ConvNext", {"size": {"shortest_edge": 99}, "crop_pct": 0.9}),
    ("MobileNetV2", {}),
    ("MobileNetV2", {"size": {"height": 80, "width": 80}, "crop_size": 71}),
    ("ViT", {"size": 64}),
    ("Bit", {"size": {"shortest_edge": 256}}),
    ("CLIP", {"size": 70, "crop_size": 70}),
    ("Siglip", {"size": {"height": 96, "width": 96}}),
]


def leaves(width: int, height: int) -> Image.Image:
    """Discs of all sizes that cover each other, which have about the statistics of a photograph."""
    r = random.Random(width)
    picture = Image.new("RGB", (3 * width, 3 * height))
    draw = ImageDraw.Draw(picture)
    for i in range(900):
        grey = r.uniform(20, 235)
        centre = r.uniform(0, picture.width), r.uniform(0, picture.height)
        draw.circle(centre, picture.width / (2 + i / 6), tuple(int(grey + r.uniform(-50, 50)) for _ in "RGB"))
    return picture.resize((width, height), Image.Resampling.LANCZOS)


def digest(views: list[torch.Tensor]) -> str:
    """The SHA-256 of views [channels, height, width] from 0 to 255, with the channels last."""
    return hashlib.sha256(torch.stack(views).permute(0, 2, 3, 1).to(torch.uint8).numpy().tobytes()).hexdigest()


def preparations(pictures: list[Image.Image]) -> list[dict[str, Any]]:
    cases: list[dict[str, Any]] = []
    for given in TIMM:
        prepare = timm.data.create_transform(**timm.data.resolve_data_config(pretrained_cfg=given or {"tag": ""}), normalize=False)
        files = {"config.json": {"architecture": "resnet10", "pretrained_cfg": given}}
        cases.append({"files": files, "pixels": digest([prepare(p) for p in pictures])})
    for name, given in TRANSFORMERS:
        processor = getattr(transformers, name + "ImageProcessorPil")(**given)
        views = processor(pictures, do_rescale=False, do_normalize=False, return_tensors="pt").pixel_values
        files = {"preprocessor_config.json": {"image_processor_type": name + "ImageProcessor", **given}}
        cases.append({"files": files, "pixels": digest(list(views))})
    return cases


@torch.no_grad()
def features(name: str, pictures: list[Image.Image]) -> torch.Tensor:
    if name.startswith("timm/"):
        network = timm.create_model("hf-hub:" + name, pretrained=True, num_classes=0).eval()
        prepare = timm.data.create_transform(**timm.data.resolve_model_data_config(network))
        return network(torch.stack([prepare(p) for p in pictures]))
    pixels = transformers.AutoImageProcessor.from_pretrained(name)(pictures, return_tensors="pt")
    model = transformers.AutoModel.from_pretrained(name).eval()
    out = getattr(model, "vision_model", model)(**pixels)
    return out.last_hidden_state[:, 0] if "/vit-" in name else out.pooler_output.flatten(1)


@torch.no_grad()
def described(pictures: list[Image.Image]) -> dict[str, list[float]]:
    """SigLIP's probabilities of some texts, for each picture. PIL resizes these, so they have Pupil's pixels."""
    ids = transformers.AutoTokenizer.from_pretrained(SIGLIP)(TEXTS, padding="max_length", return_tensors="pt").input_ids
    narrow = [p.resize((224, p.height), Image.Resampling.BICUBIC) for p in pictures]  # Pillow 13 alone would begin with the height of one
    pixels = transformers.SiglipImageProcessorPil.from_pretrained(SIGLIP)(narrow, return_tensors="pt").pixel_values
    logits = transformers.AutoModel.from_pretrained(SIGLIP).eval()(input_ids=ids, pixel_values=pixels).logits_per_image
    return dict(zip(TEXTS, logits.softmax(1).T.tolist(), strict=True))


def main() -> None:
    pictures = []
    for i, size in enumerate(SIZES):
        leaves(*size).save(HERE / f"{i}.jpg", quality=70)
        pictures.append(Image.open(HERE / f"{i}.jpg").convert("RGB"))
    (HERE / "preparations.json").write_text("[\n" + ",\n".join(json.dumps(c) for c in preparations(pictures)) + "\n]\n")
    save_file({name: features(name, pictures).half() for name in MODELS}, HERE / "features.safetensors")
    (HERE / "words.json").write_text(json.dumps(described(pictures), ensure_ascii=False) + "\n")


if __name__ == "__main__":
    main()
