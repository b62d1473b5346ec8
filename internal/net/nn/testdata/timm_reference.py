"""Writes timm.safetensors: what timm's EfficientNet-Lites and MobileNetV4s compute, in float64.

    $(.ci/peers) internal/net/nn/testdata/timm_reference.py

Weights and images come from a formula that the test has, too. For each architecture the file has the logits in training, those in
evaluation with that batch's statistics, and of each parameter's gradient the length and the product with such a vector.
"""

from pathlib import Path

import timm
import torch
from safetensors.torch import save_file

# Pupil's name, timm's, and the images' size. 70 pixels make maps of even and of odd sizes, which TensorFlow pads differently.
NETWORKS = [(f"efficientnet_lite{i}_tf", f"tf_efficientnet_lite{i}", 70) for i in range(5)] + [("efficientnet_lite0", "efficientnet_lite0", 64)]
NETWORKS += [(f"mobilenet_v4_conv_{name}", f"mobilenetv4_conv_{name}", 64) for name in ("small", "medium")]
BATCH, OUTPUTS = 4, 5


def noise(like: torch.Tensor, salt: int) -> torch.Tensor:
    """Values from -1 to 1."""
    x = (torch.arange(like.numel()) + 7919 * salt) * 48271 % 2147483647
    return ((x * x % 2147483647) % 4097 / 2048 - 1).double().reshape(like.shape)


def reference(name: str, size: int) -> dict[str, torch.Tensor]:
    network = timm.create_model(name, num_classes=OUTPUTS, bn_momentum=1.0).double()
    parameters = list(network.named_parameters())
    for i, (key, p) in enumerate(parameters):
        if p.dim() > 1:
            p.data = noise(p, i) / p[0].numel() ** 0.5
        elif key.endswith(".weight"):
            p.data = 0.5 + noise(p, i) / 8
        elif key.endswith(("bn3.bias", "blocks.0.0.bn2.bias", "dw_start.bn.bias", "pw_proj.bn.bias")):
            p.data = noise(p, i) / 4
        else:  # far from the kinks of ReLU6: one value that rounding puts on their other side would change gradients by percents
            p.data = 3 + noise(p, i) / 4
        p.data = p.data.float().double()
    images = noise(torch.empty(BATCH, 3, size, size), 1000)
    trained = network.train()(images)
    (trained * noise(trained, 1001)).sum().backward()
    evaluated = network.eval()(images)
    gradients = [[p.grad.norm(), (p.grad * noise(p, 2000 + i)).sum()] for i, (_, p) in enumerate(parameters)]
    return {"evaluated": evaluated, "trained": trained, "gradients": torch.tensor(gradients)}


if __name__ == "__main__":
    tensors = {f"{ours}/{key}": v.detach().float() for ours, theirs, size in NETWORKS for key, v in reference(theirs, size).items()}
    save_file(tensors, Path(__file__).parent / "timm.safetensors")
