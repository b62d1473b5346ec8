"""Fine-tunes a timm network on a folder of images until a deadline. See race.go.

The images are decoded once and augmented as bytes. The network runs channels last in float32, with frozen early stages and norms, fused AdamW, label
smoothing, and a cosine schedule that follows the clock, so that no second of the budget is left over.
"""
import json
import math
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import timm
import torch
from safetensors.torch import load_file
from torchvision.datasets import ImageFolder
from torchvision.transforms import v2

import harness
import networks

BATCH = 32
WARMUP = 0.1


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


class FineTuning(harness.Peer):
    def run(self, images, weights, size, frozen, rate, compiled, began, seconds):
        torch.manual_seed(1)
        training, labels, classes = read(Path(images, "train"), size * 4 // 3)
        self.load(Path(weights), len(classes), frozen)
        steps = self.train(training, labels, size, rate, compiled, began + seconds)
        result = {"epochs": steps * BATCH / len(training), "wall": time.time() - began, "cpu": time.process_time()}
        test, labels, _ = read(Path(images, "test"), size * 8 // 7, classes)
        return result | {"accuracy": self.accuracy(test, labels, size)}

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

    def train(self, images, labels, size, rate, compiled, deadline):
        """Returns the number of steps that fitted in."""
        view = v2.Compose([v2.RandomResizedCrop(size, scale=(0.5, 1)), v2.RandomHorizontalFlip()])
        head = list(self.model.get_classifier().parameters())
        body = [p for p in self.model.parameters() if p.requires_grad and p not in set(head)]
        optimizer = torch.optim.AdamW([{"params": body, "peak": rate}, {"params": head, "peak": 10 * rate}], weight_decay=0.05, fused=True)
        forward = torch.compile(self.model) if compiled else self.model
        for step, numbers in enumerate(batches(len(images))):
            logits = forward(self.stack(images, numbers, view))
            torch.nn.functional.cross_entropy(logits, labels[numbers], label_smoothing=0.1).backward()
            now = time.time()
            if now >= deadline:
                return step
            if step == 0:
                first = now  # the schedule starts once the step is compiled
            for group in optimizer.param_groups:
                group["lr"] = group["peak"] * schedule((now - first) / (deadline - first))
            optimizer.step()
            optimizer.zero_grad()

    @torch.inference_mode()
    def accuracy(self, images, labels, size):
        guesses = [self.model(self.stack(images, numbers, v2.CenterCrop(size))).argmax(1) for numbers in torch.arange(len(images)).split(BATCH)]
        return (torch.cat(guesses) == labels).float().mean().item()


if __name__ == "__main__":
    FineTuning().serve()
