"""Writes exporters.tar.gz: one small ResNet with each usual pool and ending, from PyTorch's two exporters, optimum and tf2onnx.

Run `make onnx-exports`. The archive has a folder POOL-ENDING/EXPORTER for each export, and PyTorch's own values in POOL-ENDING/want.json.
"""

import gzip
import io
import json
import sys
import tarfile
import tempfile
from collections.abc import Callable
from pathlib import Path

import keras
import onnx
import tensorflow as tf
import tf2onnx
import torch
import transformers
from keras import layers, ops
from optimum.exporters.onnx import onnx_export_from_model
from torch import Tensor, nn
from torch.nn import functional as F

SIZE, SIDE, WIDTH = 16, 4, 6  # of the image, of the last map, and that map's channels

# Each pool is written for PyTorch and for Keras.
POOLS: dict[str, tuple[Callable, Callable]] = {
    "average": (lambda x: F.adaptive_avg_pool2d(x, 1).flatten(1), lambda x: layers.GlobalAveragePooling2D()(x)),
    "unflattened": (lambda x: F.adaptive_avg_pool2d(x, 1), lambda x: layers.GlobalAveragePooling2D(keepdims=True)(x)),
    "mean": (lambda x: x.flatten(2).mean(-1), lambda x: ops.mean(layers.Reshape((-1, WIDTH))(x), 1)),
    "window": (lambda x: F.avg_pool2d(x, SIDE).view(x.size(0), -1), lambda x: layers.Flatten()(layers.AveragePooling2D(SIDE)(x))),
    "overhanging": (lambda x: F.avg_pool2d(x, 100, ceil_mode=True).flatten(1), lambda x: ops.sum(x, (1, 2)) / SIDE**2),
    "max": (lambda x: F.adaptive_max_pool2d(x, 1).flatten(1), lambda x: layers.GlobalMaxPooling2D()(x)),
    "both": (lambda x: torch.cat([x.amax((2, 3)), x.mean((2, 3))], 1), lambda x: ops.concatenate([ops.max(x, (1, 2)), ops.mean(x, (1, 2))], 1)),
    "gem": (lambda x: x.clamp(min=1e-6).pow(3).mean((2, 3)).pow(1 / 3), lambda x: ops.mean(ops.maximum(x, 1e-6) ** 3.0, (1, 2)) ** (1 / 3)),
    "flatten": (lambda x: x.permute(0, 2, 3, 1).flatten(1), lambda x: layers.Flatten()(x)),
}

# Each ending has the units of its linear layer, and the outputs in PyTorch and in Keras, given the pooled features x and that layer's output y.
ENDINGS: dict[str, tuple[int, Callable, Callable]] = {
    "none": (3, lambda x, y: x, lambda x, y: x),
    "embedding": (64, lambda x, y: y, lambda x, y: y),
    "tanh": (64, lambda x, y: y.tanh(), lambda x, y: ops.tanh(y)),
    "unit": (3, lambda x, y: F.normalize(x), lambda x, y: layers.UnitNormalization()(x)),
    "l2": (64, lambda x, y: y / y.norm(dim=1, keepdim=True), lambda x, y: layers.Lambda(lambda v: tf.math.l2_normalize(v, 1))(y)),
    "layernorm": (3, lambda x, y: F.layer_norm(x, [WIDTH], eps=1e-3), lambda x, y: layers.LayerNormalization()(x)),
    "length": (64, lambda x, y: (y / y.norm(2, 1, True), y.norm(2, 1, True)), lambda x, y: [y / ops.norm(y, 2, 1, True), ops.norm(y, 2, 1, True)]),
    "scores": (3, lambda x, y: y, lambda x, y: y),
    "softmax": (3, lambda x, y: y.softmax(1), lambda x, y: ops.softmax(y)),
    "logsoftmax": (3, lambda x, y: y.log_softmax(1), lambda x, y: ops.log_softmax(y)),
    "sigmoid": (3, lambda x, y: y.sigmoid(), lambda x, y: ops.sigmoid(y)),
    "binary": (1, lambda x, y: y.sigmoid().squeeze(1), lambda x, y: ops.sigmoid(y)),
    "softplus": (3, lambda x, y: F.softplus(y), lambda x, y: ops.softplus(y)),
    "label": (3, lambda x, y: (y.argmax(1), y.softmax(1)), lambda x, y: [ops.argmax(y, 1), ops.softmax(y)]),
    "pair": (3, lambda x, y: (y, x), lambda x, y: [y, x]),
}
EMBEDDINGS = ["none", "embedding", "tanh", "unit", "l2", "layernorm", "length"]  # whose first output is the features

IMAGES = (torch.arange(2 * SIZE * SIZE * 3) % 23 / 8 - 1).reshape(2, SIZE, SIZE, 3).permute(0, 3, 1, 2).contiguous()


class Head(nn.Module):
    def __init__(self, pool: str, ending: str) -> None:
        super().__init__()
        self.pool, (units, self.ending, _) = POOLS[pool][0], ENDINGS[ending]
        self.linear = nn.Linear(self.pool(torch.zeros(1, WIDTH, SIDE, SIDE)).numel(), units)

    def forward(self, x: Tensor) -> Tensor | tuple[Tensor, Tensor]:
        x = self.pool(x)
        return self.ending(x, self.linear(x.flatten(1)))


class Network(nn.Module):
    def __init__(self, pool: str, ending: str) -> None:
        super().__init__()
        torch.manual_seed(1)
        config = transformers.ResNetConfig(embedding_size=WIDTH, hidden_sizes=[WIDTH], depths=[1], layer_type="basic", id2label=dict(enumerate("abc")))
        self.resnet, self.head = transformers.ResNetModel(config), Head(pool, ending)

    def map(self, x: Tensor) -> Tensor:
        return self.resnet.encoder.stages[0](self.resnet.embedder(x))

    def forward(self, x: Tensor) -> Tensor | tuple[Tensor, Tensor]:
        return self.head(self.map(x))


def wanted(net: Network, ending: str) -> dict[str, list[float]]:
    x = net.head.pool(net.map(IMAGES[:1])).flatten(1)
    if ending in EMBEDDINGS:
        return {"features": net(IMAGES[:1])[0].flatten().tolist()}
    return {"features": x[0].tolist(), "logits": net.head.linear(x)[0].tolist()}


def torchscript(net: Network, pool: str, ending: str, folder: Path) -> None:
    torch.onnx.export(net, (IMAGES,), folder / "model.onnx", dynamo=False, input_names=["x"], dynamic_axes={"x": {0: "batch"}})


def dynamo(net: Network, pool: str, ending: str, folder: Path) -> None:
    torch.onnx.export(net, (IMAGES,), folder / "model.onnx", dynamo=True, dynamic_shapes=({0: "batch"},), verbose=False)


def optimum(net: Network, pool: str, ending: str, folder: Path) -> None:
    """A task fixes the outputs, so optimum exports only the plain backbone, and classifiers with one output."""
    if (pool, ending) == ("average", "none"):
        model, task = net.resnet, "feature-extraction"
    elif ending in EMBEDDINGS + ["label", "pair"]:
        return
    else:
        model, task = transformers.ResNetForImageClassification(net.resnet.config), "image-classification"
        model.resnet.load_state_dict(net.resnet.state_dict())
        model.resnet.pooler, model.classifier = nn.Identity(), net.head
        if ending == "binary":
            model.config.id2label = dict(enumerate("ab"))
    onnx_export_from_model(model.eval(), folder, task=task, do_validation=False, height=SIZE, width=SIZE)
    transformers.ConvNextImageProcessor(size={"shortest_edge": SIZE}).save_pretrained(folder)


def tensorflow(net: Network, pool: str, ending: str, folder: Path) -> None:
    def weighted(layer: layers.Layer, x: keras.KerasTensor, *weights: Tensor) -> keras.KerasTensor:
        y = layer(x)
        layer.set_weights([w.detach().numpy() for w in weights])
        return y

    def convolved(x: keras.KerasTensor, conv: nn.Conv2d) -> keras.KerasTensor:
        layer = layers.Conv2D(WIDTH, conv.kernel_size, conv.stride, use_bias=False)
        return layers.BatchNormalization(epsilon=1e-5)(weighted(layer, layers.ZeroPadding2D(conv.padding)(x), conv.weight.permute(2, 3, 1, 0)))

    keras.backend.clear_session(free_memory=False)
    stem, first, second = (m for m in net.modules() if isinstance(m, nn.Conv2d))
    image, (units, _, end) = keras.Input((SIZE, SIZE, 3)), ENDINGS[ending]
    x = layers.MaxPooling2D(3, 2)(layers.ZeroPadding2D(1)(ops.relu(convolved(image, stem))))
    x = POOLS[pool][1](ops.relu(x + convolved(ops.relu(convolved(x, first)), second)))
    model = keras.Model(image, end(x, weighted(layers.Dense(units), x, net.head.linear.weight.T, net.head.linear.bias)))
    tf2onnx.convert.from_function(tf.function(lambda x: model(x)), [tf.TensorSpec(image.shape)], output_path=str(folder / "model.onnx"))


def content(file: Path) -> bytes:
    """The file's bytes, without the stack traces that PyTorch leaves in a graph."""
    if file.suffix != ".onnx":
        return file.read_bytes()
    model = onnx.load(file, load_external_data=False)
    for node in model.graph.node:
        node.ClearField("metadata_props")
    return model.SerializeToString()


def export(root: Path, pool: str, ending: str) -> None:
    net, case = Network(pool, ending).eval(), root / f"{pool}-{ending}"
    case.mkdir()
    (case / "want.json").write_text(json.dumps(wanted(net, ending)))
    for exporter in torchscript, dynamo, tensorflow, optimum:
        (case / exporter.__name__).mkdir()
        exporter(net, pool, ending, case / exporter.__name__)


def pack(root: Path, archive: str) -> None:
    with gzip.GzipFile(archive, "wb", mtime=0) as packed, tarfile.open(fileobj=packed, mode="w") as tar:
        for file in sorted(root.rglob("*.*"), key=lambda f: f.parts[::-1]):  # like files compress best next to each other
            entry, data = tarfile.TarInfo(file.relative_to(root).as_posix()), content(file)
            entry.size = len(data)
            tar.addfile(entry, io.BytesIO(data))


CASES = [("average", ending) for ending in ENDINGS] + [(pool, ending) for pool in list(POOLS)[1:] for ending in ("none", "softmax")]

if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as work:
        for case in CASES:
            export(Path(work), *case)
        pack(Path(work), sys.argv[1])
