"""The networks of the benchmark in torchvision's and timm's code, with the weights that the Go side has written."""
import json
import struct

import numpy
import timm
import torch
import yolox
from torch.fx.experimental.optimization import fuse
from torchvision.models import mobilenet_v3_large
from torchvision.models.mobilenetv2 import MobileNetV2
from torchvision.models.resnet import BasicBlock, Bottleneck, ResNet
from torchvision.ops import Conv2dNormActivation

DTYPES = {"F32": numpy.float32, "I64": numpy.int64}

# MobileNetV2's stages: expansion, channels, blocks, stride. The CIFAR variant has stride 1 in the second and the stem.
STAGES = [[1, 16, 1, 1], [6, 24, 2, 2], [6, 32, 3, 2], [6, 64, 4, 2], [6, 96, 3, 1], [6, 160, 3, 2], [6, 320, 1, 1]]


def resnet(block, layers, outputs, cifar):
    model = ResNet(block, layers, num_classes=outputs)
    if cifar:
        model.conv1 = torch.nn.Conv2d(3, 64, 3, 1, 1, bias=False)
        model.maxpool = torch.nn.Identity()
    return model


def mobilenet_v2(width, outputs, cifar):
    stages = [list(s) for s in STAGES]
    if cifar:
        stages[1][3] = 1
    model = MobileNetV2(num_classes=outputs, width_mult=width, inverted_residual_setting=stages)
    if cifar:
        model.features[0][0].stride = (1, 1)
    model.classifier[0] = torch.nn.Identity()  # dropout, which the Go side leaves out
    return model


class Segmenter(torch.nn.Module):
    """MobileNetV3-Large with Pupil's decoder of stride 4."""

    TAPS = {3: 4, 6: 8, 12: 16, 16: 32}  # the strides of the blocks that the decoder reads

    def __init__(self, outputs):
        super().__init__()
        self.features = mobilenet_v3_large().features
        self.decoder = torch.nn.ModuleDict({"logits": torch.nn.Conv2d(48, outputs, 1)})
        for block, stride in self.TAPS.items():
            width, prefix = min(12 * stride, 96), "last_" * (stride == 4)
            self.decoder[str(stride)] = torch.nn.ModuleDict({
                "lateral": Conv2dNormActivation(self.features[block].out_channels, width, 1, activation_layer=None),
                prefix + "filter": Conv2dNormActivation(width, width, 3 if prefix else 5, groups=width),
                prefix + "mix": Conv2dNormActivation(width, 48 if stride <= 8 else 96, 1),
            })

    def forward(self, x):
        maps = []
        for block, layer in enumerate(self.features):
            x = layer(x)
            if block in self.TAPS:
                maps.append((self.TAPS[block], x))
        for stride, tap in reversed(maps):
            lateral, filter, mix = self.decoder[str(stride)].values()
            y = lateral(tap)
            if stride < 32:
                y = y + torch.nn.functional.interpolate(x, scale_factor=2, mode="bilinear")
            x = mix(filter(y.relu_()))
        return self.decoder["logits"](x)


def build(config, weights):
    """The network of a config (architecture, width, outputs) with the weights of a safetensors file, each of which must
    be there and nothing else."""
    model = create(config)
    model.load_state_dict(read_safetensors(weights))
    return model


def create(config):
    """The network of a config, with random weights."""
    name, cifar = config["architecture"], config["architecture"].endswith("_cifar")
    base = name[: -len("_cifar")] if cifar else name
    if name == "yolox_nano":
        model = yolox.Nano(config["outputs"])
    elif config.get("decoder"):
        model = Segmenter(config["outputs"])
    elif base == "mobilenet_v2":
        model = mobilenet_v2(config["width"], config["outputs"], cifar)
    elif base == "mobilenet_v3_large":
        model = mobilenet_v3_large(num_classes=config["outputs"], dropout=0.0)
    elif base == "efficientnet_lite0":
        model = timm.create_model(base, num_classes=config["outputs"])
    elif base in ("resnet18", "resnet50") and config["width"] == 1:
        block, layers = (BasicBlock, [2, 2, 2, 2]) if base == "resnet18" else (Bottleneck, [3, 4, 6, 3])
        model = resnet(block, layers, config["outputs"], cifar)
    else:
        raise ValueError(f"there is no {name} of width {config['width']} on PyTorch's side; add it to networks.py")
    return model


def frozen(model):
    """A network for inference, whose batch norms are folded into its convolutions, as ours are."""
    return fuse(model.eval()).requires_grad_(False)


def read_safetensors(path):
    with open(path, "rb") as f:
        size = struct.unpack("<Q", f.read(8))[0]
        header, data = json.loads(f.read(size)), f.read()
    tensors = {}
    for name, t in header.items():
        if name == "__metadata__":
            continue
        begin, end = t["data_offsets"]
        values = numpy.frombuffer(data[begin:end], DTYPES[t["dtype"]]).reshape(t["shape"])
        tensors[name] = torch.from_numpy(values.copy())
    return tensors


def read_images(path, size):
    """Images [N, 3, size, size] of a file of float32 in the order [N, size, size, 3]."""
    values = numpy.fromfile(path, numpy.float32).reshape(-1, size, size, 3)
    return torch.from_numpy(values).permute(0, 3, 1, 2).contiguous()


def freeze_stages(model, stages):
    """Freezes the first stages, each of which starts with a stride, and the statistics of all norms. The later norms of a YOLOX go on training."""
    if isinstance(model, yolox.Nano):
        for name, stage in list(model.named_children())[:stages]:
            setattr(model, name, frozen(stage))
        return
    strides = 0
    for module in model.eval().modules():
        strides += isinstance(module, torch.nn.Conv2d) and module.stride[0] > 1
        for parameter in module.parameters(recurse=False):
            parameter.requires_grad_(strides > stages)
