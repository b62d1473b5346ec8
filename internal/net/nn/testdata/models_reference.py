"""Small networks with torchvision's parameter names, and what they compute, for checking our networks.

Run it here:  $(../../../../.ci/peers) models_reference.py OUTPUT_FOLDER
For each network it writes NAME.safetensors (torchvision state_dict) and NAME.expect.safetensors:
  input [4,3,H,H]; eval.features, eval.logits (evaluation mode); train.features, train.logits (training mode, batch
  statistics); grad.<parameter> of mean(train.logits**2); after.<buffer> running statistics after that one forward.
"""
import json
import struct
import sys

import torch
from torchvision.models.mobilenetv2 import MobileNetV2
from torchvision.models.mobilenetv3 import MobileNetV3, _mobilenet_v3_conf
from torchvision.models.resnet import BasicBlock, Bottleneck, ResNet

DTYPES = {torch.float32: "F32", torch.int64: "I64"}


class NarrowResNet(ResNet):
    """torchvision's ResNet with the four stage widths (and so the stem) divided by `divide`."""

    def __init__(self, block, layers, divide, num_classes):
        super().__init__(block, layers, num_classes=num_classes)
        self.inplanes = 64 // divide
        self.conv1 = torch.nn.Conv2d(3, self.inplanes, 7, 2, 3, bias=False)
        self.bn1 = torch.nn.BatchNorm2d(self.inplanes)
        for i, (planes, n) in enumerate(zip((64, 128, 256, 512), layers)):
            setattr(self, f"layer{i+1}", self._make_layer(block, planes // divide, n, stride=1 if i == 0 else 2))
        self.fc = torch.nn.Linear(512 // divide * block.expansion, num_classes)


class PaddedBlock(torch.nn.Module):
    """Two convolutions beside a shortcut without weights: every second pixel, and channels of 0 around the input's."""

    def __init__(self, inputs, planes, stride):
        super().__init__()
        self.conv1 = torch.nn.Conv2d(inputs, planes, 3, stride, 1, bias=False)
        self.bn1 = torch.nn.BatchNorm2d(planes)
        self.conv2 = torch.nn.Conv2d(planes, planes, 3, 1, 1, bias=False)
        self.bn2 = torch.nn.BatchNorm2d(planes)
        self.stride, self.pad = stride, (planes - inputs) // 2

    def forward(self, x):
        y = self.bn2(self.conv2(self.bn1(self.conv1(x)).relu()))
        shortcut = torch.nn.functional.pad(x[:, :, :: self.stride, :: self.stride], (0, 0, 0, 0, self.pad, self.pad))
        return (y + shortcut).relu()


class PaddedResNet(torch.nn.Module):
    """The paper's ResNet for CIFAR-10, with one block in the first stage and two in the others."""

    def __init__(self, planes, num_classes):
        super().__init__()
        self.conv1 = torch.nn.Conv2d(3, planes, 3, 1, 1, bias=False)
        self.bn1 = torch.nn.BatchNorm2d(planes)
        self.layer1 = torch.nn.Sequential(PaddedBlock(planes, planes, 1))
        self.layer2 = torch.nn.Sequential(PaddedBlock(planes, 2 * planes, 2), PaddedBlock(2 * planes, 2 * planes, 1))
        self.layer3 = torch.nn.Sequential(PaddedBlock(2 * planes, 4 * planes, 2), PaddedBlock(4 * planes, 4 * planes, 1))
        self.fc = torch.nn.Linear(4 * planes, num_classes)

    def features(self, x):
        return self.layer3(self.layer2(self.layer1(self.bn1(self.conv1(x)).relu())))


def save(path, tensors):
    header, data, offset = {}, [], 0
    for name, x in tensors.items():
        raw = x.detach().contiguous().numpy().tobytes()
        header[name] = dict(dtype=DTYPES[x.dtype], shape=list(x.shape), data_offsets=[offset, offset + len(raw)])
        data.append(raw)
        offset += len(raw)
    head = json.dumps(header).encode()
    head += b" " * (-len(head) % 8)
    with open(path, "wb") as f:
        f.write(struct.pack("<Q", len(head)) + head + b"".join(data))


def randomise(model):
    for name, p in model.named_parameters():
        if p.dim() == 1 and name.endswith("weight"):
            torch.nn.init.uniform_(p, 0.5, 1.5)
        elif p.dim() == 1:
            torch.nn.init.uniform_(p, -0.3, 0.3)
    for name, b in model.named_buffers():
        if name.endswith("running_mean"):
            b.uniform_(-0.5, 0.5)
        elif name.endswith("running_var"):
            b.uniform_(0.5, 2.0)


def features(model, x):
    if isinstance(model, ResNet):
        for layer in (model.conv1, model.bn1, model.relu, model.maxpool, model.layer1, model.layer2, model.layer3,
                      model.layer4, model.avgpool):
            x = layer(x)
        return x.flatten(1)
    return model.features(x).mean((2, 3))


def head(model, f):
    return model.fc(f) if isinstance(model, (ResNet, PaddedResNet)) else model.classifier(f)


def write(folder, name, model, size):
    for m in model.modules():
        if isinstance(m, torch.nn.Dropout):
            m.p = 0.0
    randomise(model)
    save(f"{folder}/{name}.safetensors", model.state_dict())
    x = torch.randn(4, 3, size, size)
    out = {"input": x}
    model.eval()
    with torch.no_grad():
        f = features(model, x)
        out["eval.features"], out["eval.logits"] = f, head(model, f)
    model.train()
    f = features(model, x)
    y = head(model, f)
    out["train.features"], out["train.logits"] = f, y
    y.pow(2).mean().backward()
    out.update({f"grad.{n}": p.grad for n, p in model.named_parameters()})
    out.update({f"after.{n}": b for n, b in model.named_buffers() if "running" in n})
    save(f"{folder}/{name}.expect.safetensors", out)
    print(name, sum(p.numel() for p in model.parameters()), "parameters")


def main():
    folder = sys.argv[1]
    torch.manual_seed(115170919)
    write(folder, "resnet_basic", NarrowResNet(BasicBlock, [2, 1, 1, 1], 8, 7), 64)
    write(folder, "resnet_bottleneck", NarrowResNet(Bottleneck, [1, 2, 1, 1], 8, 7), 64)
    write(folder, "mobilenet_v2", MobileNetV2(num_classes=7, width_mult=0.25), 64)
    conf, _ = _mobilenet_v3_conf("mobilenet_v3_small", reduced_tail=True)
    write(folder, "mobilenet_v3_small", MobileNetV3(conf, last_channel=64, num_classes=7), 64)
    write(folder, "resnet_padded", PaddedResNet(4, 7), 64)


if __name__ == "__main__":
    main()
