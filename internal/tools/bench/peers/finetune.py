"""Fine-tunes a timm network on a folder of images until a deadline, or for some steps. See finetune.go.

The images are decoded once and augmented as bytes. The network runs channels last in float32, with frozen early stages and norms, fused AdamW, label
smoothing, and a cosine schedule that follows the clock, so that no second of the budget is left over. A run of so many steps does not look at the clock.
"""
import itertools
import json
import math
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import timm
import torch
from huggingface_hub import snapshot_download
from safetensors.torch import load_file
from torch.nn.functional import cross_entropy, one_hot
from torchvision.datasets import ImageFolder
from torchvision.transforms import v2

import harness
import networks

BATCH = 32
WARMUP = 0.1
SMOOTHING = 0.1
FILES = ["config.json", "model.safetensors"]


def read(folder, side, classes=None):
    """Returns a folder's images as bytes, their labels and the classes."""
    found = ImageFolder(folder, v2.Compose([v2.Resize(side), v2.PILToTensor()]))
    classes = classes or found.classes
    with ThreadPoolExecutor(torch.get_num_threads()) as pool:
        images = list(pool.map(lambda i: found[i][0], range(len(found))))
    return images, torch.tensor([classes.index(found.classes[label]) for label in found.targets]), classes


def batches(count):
    while True:
        yield from torch.randperm(count).split(BATCH)[:max(1, count // BATCH)]


def schedule(done):
    if done < WARMUP:
        return done / WARMUP
    return (1 + math.cos(math.pi * (done - WARMUP) / (1 - WARMUP))) / 2


def timer(deadline):
    """Returns a function that gives the share of the time that has passed since its first call, which follows the compilation."""
    first = None

    def progress(_step):
        nonlocal first
        now = time.time()
        first = first or now
        return (now - first) / (deadline - first) if now < deadline else 1

    return progress


class FineTuning(harness.Peer):
    def run(self, train, test, weights, size, frozen, whole, balanced, rate, compiled, seed, began, seconds, steps):
        torch.manual_seed(seed)
        training, labels, classes = read(train, (size, size) if whole else size * 4 // 3)
        self.load(Path(weights if Path(weights).is_dir() else snapshot_download(weights, allow_patterns=FILES)), len(classes), frozen)
        self.prior = (labels.bincount() / len(labels)).log() if balanced else None
        crop = v2.Identity() if whole else v2.RandomResizedCrop(size, scale=(0.5, 1))
        view = v2.Compose([crop, v2.RandomHorizontalFlip()])
        ends = self.train(training, labels, view, rate, compiled, (lambda step: step / steps) if steps else timer(began + seconds))
        result = {"steps": len(ends), "step": statistics.median(b - a for a, b in itertools.pairwise(ends))}
        result |= {"epochs": len(ends) * BATCH / len(training), "wall": time.time() - began, "cpu": time.process_time()}
        images, labels, _ = read(test, (size, size) if whole else size * 8 // 7, classes)
        return result | {"classes": classes, "labels": labels.tolist(), "probabilities": self.answer(images, size).tolist()}

    def load(self, folder, classes, frozen):
        config = json.loads((folder / "config.json").read_text())
        self.model = timm.create_model(config["architecture"])
        self.model.load_state_dict(load_file(folder / "model.safetensors"))
        self.model.reset_classifier(classes)
        networks.freeze_stages(self.model.to(memory_format=torch.channels_last), frozen)
        self.mean, self.std = (255 * torch.tensor(config["pretrained_cfg"][key]).view(3, 1, 1) for key in ("mean", "std"))

    def stack(self, images, numbers, view):
        batch = torch.stack([view(images[i]) for i in numbers])
        return batch.to(torch.float32, memory_format=torch.channels_last).sub_(self.mean).div_(self.std)

    def loss(self, logits, labels):
        """With a prior, the labels are smoothed towards it. An even share would make every image look like a rare class once the prior is taken out."""
        if self.prior is None:
            return cross_entropy(logits, labels, label_smoothing=SMOOTHING)
        return cross_entropy(logits + self.prior, (1 - SMOOTHING) * one_hot(labels, len(self.prior)) + SMOOTHING * self.prior.exp())

    def train(self, images, labels, view, rate, compiled, progress):
        """Trains until progress, a function of the step, reaches 1. Returns when each step has ended."""
        head = list(self.model.get_classifier().parameters())
        body = [p for p in self.model.parameters() if p.requires_grad and p not in set(head)]
        optimizer = torch.optim.AdamW([{"params": body, "peak": rate}, {"params": head, "peak": 10 * rate}], weight_decay=0.05, fused=True)
        forward = torch.compile(self.model) if compiled else self.model
        ends = []
        for numbers in batches(len(images)):
            self.loss(forward(self.stack(images, numbers, view)), labels[numbers]).backward()
            if (done := progress(len(ends))) >= 1:
                return ends
            for group in optimizer.param_groups:
                group["lr"] = group["peak"] * schedule(done)
            optimizer.step()
            optimizer.zero_grad()
            ends.append(time.time())

    @torch.inference_mode()
    def answer(self, images, size):
        return torch.cat([self.model(self.stack(images, numbers, v2.CenterCrop(size))).softmax(1) for numbers in torch.arange(len(images)).split(BATCH)])


if __name__ == "__main__":
    FineTuning().serve()
