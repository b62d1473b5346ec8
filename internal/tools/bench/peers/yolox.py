"""YOLOX-Nano, with the names that Pupil gives its layers."""
import torch
import torch.nn.functional as F
from torch import Tensor, nn


def chain(**layers: nn.Module) -> nn.Sequential:
    named = nn.Sequential()
    for name, layer in layers.items():
        named.add_module(name, layer)
    return named


def conv(inputs: int, outputs: int, size: int = 1, stride: int = 1, groups: int = 1) -> nn.Module:
    filters = nn.Conv2d(inputs, outputs, size, stride, (size - 1) // 2, groups=groups, bias=False)
    return chain(conv=filters, bn=nn.BatchNorm2d(outputs), act=nn.SiLU())


def separable(inputs: int, outputs: int, stride: int = 1) -> nn.Module:
    return chain(dconv=conv(inputs, inputs, 3, stride, inputs), pconv=conv(inputs, outputs))


class CrossStage(nn.Module):
    def __init__(self, inputs: int, outputs: int, bottlenecks: int = 1, residual: bool = False) -> None:
        super().__init__()
        half, self.residual = outputs // 2, residual
        self.conv1, self.conv2, self.conv3 = conv(inputs, half), conv(inputs, half), conv(outputs, outputs)
        self.m = nn.ModuleList(chain(conv1=conv(half, half), conv2=separable(half, half)) for _ in range(bottlenecks))

    def forward(self, x: Tensor) -> Tensor:
        y = self.conv1(x)
        for bottleneck in self.m:
            y = y + bottleneck(y) if self.residual else bottleneck(y)
        return self.conv3(torch.cat([y, self.conv2(x)], 1))


class Pools(nn.Module):
    def forward(self, x: Tensor) -> Tensor:
        pooled = [x]
        for _ in range(3):
            pooled.append(F.max_pool2d(pooled[-1], 5, 1, 2))
        return torch.cat(pooled, 1)


class Neck(nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.lateral32, self.up16, self.lateral16, self.out8 = conv(256, 128), CrossStage(256, 128), conv(128, 64), CrossStage(128, 64)
        self.down16, self.out16, self.down32, self.out32 = separable(64, 64, 2), CrossStage(128, 128), separable(128, 128, 2), CrossStage(256, 256)

    def forward(self, fine: Tensor, middle: Tensor, coarse: Tensor) -> list[Tensor]:
        coarse = self.lateral32(coarse)
        middle = self.lateral16(self.up16(torch.cat([F.interpolate(coarse, scale_factor=2), middle], 1)))
        fine = self.out8(torch.cat([F.interpolate(middle, scale_factor=2), fine], 1))
        middle = self.out16(torch.cat([self.down16(fine), middle], 1))
        return [fine, middle, self.out32(torch.cat([self.down32(middle), coarse], 1))]


def stage(inputs: int, bottlenecks: int) -> nn.Module:
    return chain(down=separable(inputs, 2 * inputs, 2), csp=CrossStage(2 * inputs, 2 * inputs, bottlenecks, True))


def branch(*last: nn.Module) -> nn.Module:
    return nn.Sequential(separable(64, 64), separable(64, 64), *last)


class Nano(nn.Module):
    """Gives [images, classes + 5, anchors], with the objectness last."""

    def __init__(self, outputs: int) -> None:
        super().__init__()
        classes = outputs // (16 + 4 + 1) - 5  # Pupil's outputs are those of all anchors in a cell of stride 32
        self.stem, self.dark2, self.dark3, self.dark4 = conv(3, 16, 6, 2), stage(16, 1), stage(32, 3), stage(64, 3)
        pyramid = chain(conv1=conv(256, 128), pools=Pools(), conv2=conv(512, 256))
        self.dark5, self.neck = chain(down=separable(128, 256, 2), spp=pyramid, csp=CrossStage(256, 256)), Neck()
        self.heads = nn.ModuleList(nn.ModuleDict({"stem": conv(n, 64), "classes": branch(), "boxes": branch(nn.Conv2d(64, 5, 1))}) for n in (64, 128, 256))
        self.decoder = nn.ModuleDict({"classes": nn.ModuleList(nn.Conv2d(64, classes, 1) for _ in self.heads)})

    def forward(self, x: Tensor) -> Tensor:
        fine = self.dark3(self.dark2(self.stem(x)))
        middle, levels = self.dark4(fine), []
        for level, head, classifier in zip(self.neck(fine, middle, self.dark5(middle)), self.heads, self.decoder.classes):
            x = head.stem(level)
            levels.append(torch.cat([classifier(head.classes(x)), head.boxes(x)], 1).flatten(2))
        return torch.cat(levels, 2)
