"""Writes the files of this folder: small vision transformers as transformers and timm save them, and what these libraries compute with them.

    $(.ci/peers) internal/tools/testmodel/testdata/transformers_reference.py

models.json has each model's files and the shapes of its tensors, outputs.safetensors its outputs by MODEL/SIZE/OUTPUT. Weights and pixels are not
stored: they follow from their names, here and in testmodel.go.
"""

import json
import math
import tempfile
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import numpy as np
import timm
import torch
import transformers
from safetensors.torch import load_file, save_file

HERE = Path(__file__).parent
Outputs = Iterator[tuple[str, torch.Tensor]]

BLOCKS = {"hidden_size": 24, "num_hidden_layers": 2, "num_attention_heads": 2}
WIDE = {**BLOCKS, "intermediate_size": 40}
VISION = {**WIDE, "patch_size": 8, "image_size": 32}
TEXT = {**WIDE, "hidden_size": 16, "vocab_size": 1000, "max_position_embeddings": 12, "bos_token_id": 998, "eos_token_id": 999}
DINO = {**BLOCKS, "patch_size": 8, "image_size": 40}
LABELS = {"id2label": {0: "cat", 1: "dog", 2: "red fox"}}
TEXTS = [[998, 5, 17, 999], [998, 400, 3, 77, 21, 8, 999]]

# The classes of the model and of its processor, and the configuration.
TRANSFORMERS: dict[str, tuple[str, str, dict[str, Any]]] = {
    "vit": ("ViTModel", "ViT", {**VISION, "qkv_bias": False}),
    "vit-classifier": ("ViTForImageClassification", "ViT", {**VISION, **LABELS}),
    "dinov2": ("Dinov2Model", "Bit", DINO),
    "dinov2-gated": ("Dinov2ForImageClassification", "Bit", {**DINO, **LABELS, "use_swiglu_ffn": True}),
    "dinov2-registers": ("Dinov2WithRegistersForImageClassification", "Bit", {**DINO, **LABELS}),
    "dinov3": ("DINOv3ViTModel", "DINOv3ViT", {**VISION, "num_register_tokens": 4}),
    "dinov3-gated": ("DINOv3ViTModel", "DINOv3ViT", {**VISION, "use_gated_mlp": True, "hidden_act": "silu", "query_bias": False, "rope_theta": 50.0}),
    "clip": ("CLIPModel", "CLIP", {"vision_config": VISION, "text_config": TEXT, "projection_dim": 20}),
    "clip-early": ("CLIPModel", "CLIP", {"vision_config": {**VISION, "hidden_act": "gelu"}, "text_config": {**TEXT, "eos_token_id": 2}}),
    "clip-vision": ("CLIPVisionModel", "CLIP", VISION),
    "clip-classifier": ("CLIPForImageClassification", "CLIP", {"vision_config": VISION, **LABELS}),
    "siglip": ("SiglipModel", "Siglip", {"vision_config": VISION, "text_config": {**TEXT, "projection_size": 24}}),
    "siglip-classifier": ("SiglipForImageClassification", "Siglip", {"vision_config": VISION, **LABELS}),
    "owlvit": ("OwlViTForObjectDetection", "OwlViT", {"vision_config": VISION, "text_config": TEXT, "projection_dim": 16}),
    "owlv2": ("Owlv2ForObjectDetection", "Owlv2", {"vision_config": VISION, "text_config": TEXT, "projection_dim": 16}),
}

SMALL = {"embed_dim": 24, "depth": 2, "num_heads": 2, "patch_size": 8, "img_size": 32}
TIMM: dict[str, dict[str, Any]] = {
    "vit_small_patch16_224": {"num_classes": 1000},
    "vit_base_patch16_224": {"num_classes": 3, "global_pool": "avg"},
    "deit3_small_patch16_224": {"num_classes": 3},
    "vit_small_patch14_dinov2": {},
    "vit_giant_patch14_reg4_dinov2": {},
    "vit_small_patch16_dinov3": {},
    "vit_small_plus_patch16_dinov3_qkvb": {},
    "vit_base_patch16_clip_224": {"num_classes": 5},
    "vit_base_patch16_clip_quickgelu_224": {"num_classes": 0},
    "vit_base_patch16_siglip_224": {},
    "vit_base_patch32_siglip_gap_256": {},
}
SIZES = [32, 16, 56]


def noise(name: str, shape: list[int]) -> torch.Tensor:
    """Numbers from -1 to 1, by SplitMix64's mixing of the name's CRC and each element's index."""
    z = np.arange(math.prod(shape), dtype=np.uint64) + np.uint64(zlib.crc32(name.encode()) << 32)
    for shift, factor in [(30, 0xBF58476D1CE4E5B9), (27, 0x94D049BB133111EB)]:
        z = (z ^ (z >> np.uint64(shift))) * np.uint64(factor)
    return torch.from_numpy((z >> np.uint64(40)) / 2**23 - 1).reshape(shape)


def weight(name: str, shape: list[int]) -> torch.Tensor:
    values = noise(name, shape)
    if len(shape) > 1 and name.endswith("weight"):
        return (values * 2 / math.sqrt(math.prod(shape[1:]))).float()
    return (values / 2 if len(shape) > 1 or name.endswith("bias") else 1 + values / 2).float()


def fill(folder: Path) -> dict[str, Any]:
    """Replaces the weights in a folder, and describes it."""
    shapes = {name: list(t.shape) for name, t in load_file(folder / "model.safetensors").items()}
    save_file({name: weight(name, shape) for name, shape in shapes.items()}, folder / "model.safetensors", {"format": "pt"})
    return {"files": {f.name: json.loads(f.read_text()) for f in sorted(folder.glob("*.json"))}, "shapes": shapes}


def pixels(size: int) -> torch.Tensor:
    return noise("pixels", [2, size, size, 3]).float().permute(0, 3, 1, 2)


def save_transformers(folder: Path, class_name: str, processor: str, config: dict[str, Any]) -> None:
    kind = getattr(transformers, class_name)
    kind(kind.config_class(**config)).save_pretrained(folder)
    square = {"height": 32, "width": 32}
    sizes = {"size": {"shortest_edge": 36}, "crop_size": square} if processor in ("Bit", "CLIP") else {"size": square}
    (folder / "preprocessor_config.json").write_text(json.dumps({"image_processor_type": processor + "ImageProcessor", **sizes}))


def run_detector(folder: Path, model: transformers.PreTrainedModel) -> Outputs:
    """The logits of the texts and the boxes in pixels, for an image of 32 x 24 pixels that the model's own processor prepares."""
    for size in SIZES:
        yield f"{size}/pooled", model.base_model.vision_model(pixels(size), interpolate_pos_encoding=True).pooler_output
    image = (127.5 * (noise("image", [24, 32, 3]) + 1)).to(torch.uint8).permute(2, 0, 1)
    processor = transformers.AutoImageProcessor.from_pretrained(folder)
    ids = torch.tensor([text + [0] * (12 - len(text)) for text in TEXTS])
    out = model(input_ids=ids, attention_mask=ids > 0, **processor(images=image, return_tensors="pt"))
    yield "logits", out.logits
    yield "boxes", processor.post_process_object_detection(out, threshold=-1, target_sizes=[(24, 32)])[0]["boxes"]


def run_transformers(folder: Path, class_name: str) -> Outputs:
    model = getattr(transformers, class_name).from_pretrained(folder).eval()
    if class_name.endswith("ObjectDetection"):
        yield from run_detector(folder, model)
        return
    tower = getattr(model, "vision_model", model.base_model if "For" in class_name else model)
    resample = {} if class_name.lower().startswith("dino") else {"interpolate_pos_encoding": True}
    for size in SIZES:
        out = tower(pixels(size), **resample)
        pooled = out.last_hidden_state[:, 0] if class_name.startswith("ViT") else out.pooler_output
        yield f"{size}/pooled", pooled
        yield f"{size}/feature map", out.last_hidden_state[:, -((size // 8) ** 2) :]
        if hasattr(model, "visual_projection"):
            yield f"{size}/projection", model.visual_projection(pooled)
    if hasattr(model, "classifier"):
        yield "32/logits", model(pixels(32)).logits
    if hasattr(model, "text_model"):
        pad = 1 if class_name.startswith("Siglip") else 999
        ids = torch.tensor([text + [pad] * (12 - len(text)) for text in TEXTS])
        yield "words", model(input_ids=ids, pixel_values=pixels(32)).logits_per_image.softmax(1)


def run_timm(folder: Path) -> Outputs:
    for size in SIZES:
        model = timm.create_model(f"local-dir:{folder}", pretrained=True).eval()
        model.set_input_size(img_size=(size, size))
        tokens = model.forward_features(pixels(size))
        yield f"{size}/pooled", model.forward_head(tokens, pre_logits=True)
        yield f"{size}/feature map", tokens[:, model.num_prefix_tokens :]
        if 0 < model.num_classes < 1000:
            yield f"{size}/logits", model(pixels(size))


@torch.no_grad()
def main() -> None:
    models, outputs = {}, {}
    for name in [*TRANSFORMERS, *TIMM]:
        with tempfile.TemporaryDirectory() as temporary:
            folder = Path(temporary)
            if name in TIMM:
                arguments = {**SMALL, **TIMM[name]}
                model = timm.create_model(name, **arguments)
                model.pretrained_cfg = {"architecture": name, "input_size": [3, 32, 32]}
                timm.models._hub.save_for_hf(model, folder, model_args=arguments, safe_serialization=True)
            else:
                save_transformers(folder, *TRANSFORMERS[name])
            models[name] = fill(folder)
            computed = run_timm(folder) if name in TIMM else run_transformers(folder, TRANSFORMERS[name][0])
            outputs.update({f"{name}/{key}": value.contiguous().clone() for key, value in computed})
    lines = (f"{json.dumps(name)}:{json.dumps(model, separators=(',', ':'))}" for name, model in models.items())
    (HERE / "models.json").write_text("{\n" + ",\n".join(lines) + "\n}\n")
    save_file(outputs, HERE / "outputs.safetensors")


if __name__ == "__main__":
    main()
