"""PyTorch's side of folded.go: the layers that a student's config.json lists."""
import os

import harness
import numpy
import torch
import torch.nn.functional as F

ACTIVATIONS = {"ReLU": F.relu, "ReLU6": F.relu6, "HardSwish": F.hardswish, "HardSigmoid": F.hardsigmoid, "SiLU": F.silu}
PLAIN = {
    "activation": lambda x: x,
    "add": torch.add,
    "average pool": lambda x: x.mean((2, 3), keepdim=True),
    "concatenate": lambda *parts: torch.cat(parts, 1),
    "normalize": F.normalize,
    "PReLU": F.prelu,
    "product": torch.mul,
    "rescale": lambda x, weight, bias: x * weight[:, None, None] + bias[:, None, None],
    "scale": torch.mul,
    "sigmoid": torch.sigmoid,
}


def compute(layer: dict, x: torch.Tensor, *others: torch.Tensor) -> torch.Tensor:
    """A layer without its activation. The others are its further inputs, or its parameters."""
    kind, stride, pad, end = layer["type"], layer.get("stride", 1), layer.get("pad", 0), layer.get("pad_end", 0)
    if kind in ("convolution", "depthwise", "grouped", "linear"):
        return F.conv2d(F.pad(x, (0, end, 0, end)) if end else x, *others, stride, pad, groups=x.shape[1] // others[0].shape[1])
    if kind == "max pool":
        return F.max_pool2d(x, layer["size"], stride, pad, ceil_mode=end > 0)
    if kind == "average":
        return F.avg_pool2d(x, layer["size"], stride, pad, ceil_mode=end > 0, count_include_pad=False)
    if kind == "crop":
        offset, growth = layer.get("offset", [0, 0, 0]), layer.get("growth", [0, 0, 0])
        return F.pad(x, [n for axis in (1, 0, 2) for n in (-offset[axis], offset[axis] + growth[axis])])
    return PLAIN[kind](x, *others)


def unpack(flat: torch.Tensor, tensor: dict) -> torch.Tensor:
    """A tensor of one of Pupil's flat vectors, whose filters are [R, S, C, K]."""
    values = flat[tensor["Offset"] :][: tensor["Len"]]
    if len(tensor["Shape"]) == 1:
        return values.clone()
    k, c, r, s = tensor["Shape"]
    return values.reshape(r, s, c, k).permute(3, 2, 0, 1).clone(memory_format=torch.channels_last)


class Folded(harness.Peer):
    def open(self, config: dict, tensors: list[dict], folder: str, compile: bool) -> list[float]:
        """Returns the median and the largest relative error of Pupil's gradients."""
        torch.set_num_threads(1)
        images, weights, gradients = (torch.from_numpy(numpy.fromfile(os.path.join(folder, name), "f")) for name in ("images", "weights", "gradients"))
        self.images = images.reshape(-1, config["size"], config["size"], config["channels"]).permute(0, 3, 1, 2)
        self.parameters = {t["Name"]: unpack(weights, t).requires_grad_() for t in tensors}
        self.layers = config["graph"]["layers"][: config["graph"]["features"]]
        self.tensors = [[p for name, p in self.parameters.items() if name.startswith(f"layers.{i}.")] for i in range(len(self.layers))]
        for parameter in self.tensors[0]:  # Pupil does not train a normalisation of the pixels
            parameter.requires_grad_(self.layers[0]["type"] != "rescale")
        self.network = torch.compile(self.features, fullgraph=True, dynamic=False) if compile else self.features
        self.run()
        pairs = [(unpack(gradients, t), self.parameters[t["Name"]].grad) for t in tensors]
        errors = [float((got - want).norm() / want.norm().clamp(min=1e-30)) for got, want in pairs if want is not None]
        return [float(numpy.median(errors)), max(errors)]

    def features(self, images: torch.Tensor) -> torch.Tensor:
        values = [images]
        for layer, tensors in zip(self.layers, self.tensors):
            y = compute(layer, *[values[v] for v in layer["in"]], *tensors)
            values.append(ACTIVATIONS[layer["activation"]](y) if "activation" in layer else y)
        return values[-1].flatten()

    def run(self) -> None:
        for parameter in self.parameters.values():
            parameter.grad = None
        features = self.network(self.images)
        features.backward(torch.arange(len(features)) % 7 - 2.5)


Folded().serve()
