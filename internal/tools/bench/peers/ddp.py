"""One rank of DistributedDataParallel over gloo. See scale.go.

It trains like finetune.py: channels last in float32, with fused AdamW, on images that are decoded once and augmented as bytes. The images and weights
are random, which does not change the time of a step.
"""
import torch
import torch.distributed as distributed
from torch.distributed.algorithms.ddp_comm_hooks import powerSGD_hook as powersgd
from torch.nn.parallel import DistributedDataParallel
from torchvision.transforms import v2

import harness
import networks

BUCKET_MB = 4  # the default of 25 would leave most gradients until the backward pass has ended
ONE_BUCKET_MB = 1024  # PowerSGD starts all-reduces from callbacks, whose order over gloo may differ between ranks if there are several buckets
PLAIN_STEPS = 2  # the fewest that PowerSGD allows before it compresses


class Rank(harness.Peer):
    def open(self, rank, size, file, student, batch, low_rank):
        if distributed.is_initialized():
            self.model = None
            distributed.destroy_process_group()
        torch.set_num_threads(1)
        torch.set_flush_denormal(True)
        distributed.init_process_group("gloo", init_method="file://" + file, rank=rank, world_size=size)
        torch.manual_seed(1)
        side = student["size"] * 4 // 3
        self.images = torch.randint(256, (batch, 3, side, side), dtype=torch.uint8)
        self.labels = torch.randint(student["outputs"], (batch,))
        self.view = v2.Compose([v2.RandomResizedCrop(student["size"], scale=(0.5, 1)), v2.RandomHorizontalFlip()])
        self.model = DistributedDataParallel(
            self.network(student), init_sync=False, broadcast_buffers=False, gradient_as_bucket_view=True,
            bucket_cap_mb=ONE_BUCKET_MB if low_rank else BUCKET_MB)
        if low_rank:
            state = powersgd.PowerSGDState(None, matrix_approximation_rank=low_rank, start_powerSGD_iter=PLAIN_STEPS)
            self.model.register_comm_hook(state, powersgd.powerSGD_hook)
        self.optimizer = torch.optim.AdamW([p for p in self.model.parameters() if p.requires_grad], lr=1e-5, fused=True)
        torch.manual_seed(rank)
        for _ in range(PLAIN_STEPS - 1):  # the caller's first step of warm-up is the last of them
            self.run(2)

    def network(self, student):
        """Returns the student, with statistics in its norms that keep the activations in the range of a trained network's."""
        model = networks.create(student).to(memory_format=torch.channels_last)
        for module in model.modules():
            if isinstance(module, torch.nn.BatchNorm2d):
                module.momentum = 1
        with torch.no_grad():
            model(self.batch(8))
        networks.freeze_stages(model, student.get("freeze", 0))
        return model.train(not student.get("freeze_norms"))

    def batch(self, count):
        views = torch.stack([self.view(image) for image in self.images[:count]])
        return views.to(torch.float32, memory_format=torch.channels_last).sub_(128).div_(64)

    def run(self, count=None):
        loss = torch.nn.functional.cross_entropy(self.model(self.batch(count)), self.labels[:count], label_smoothing=0.1)
        loss.backward()
        self.optimizer.step()
        self.optimizer.zero_grad()
        assert loss.isfinite(), "the training has diverged"


Rank().serve()
