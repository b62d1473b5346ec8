"""Writes the files of this folder with PyTorch: $(../../../../.ci/peers) make.py"""
import collections
import json

import torch


def state():
    """Tensors of every kind that a state_dict may hold: types, strides, offsets, storages that are shared."""
    base = torch.arange(24, dtype=torch.float32) / 8
    return collections.OrderedDict(
        plain=base[:6].clone().reshape(2, 3),
        transposed=base.reshape(4, 6).t(),
        part=base[5:9],
        column=base.reshape(4, 6)[:, 2],
        half=torch.tensor([1.5, -2, 65504]).half(),
        bfloat16=torch.tensor([1.5, -2, 3e38]).bfloat16(),
        double=torch.tensor([[0.1]], dtype=torch.float64),
        count=torch.tensor(7),
        small=torch.tensor([-3, 4], dtype=torch.int8),
        truth=torch.tensor([True, False]),
        empty=torch.zeros(0, 3),
        parameter=torch.nn.Parameter(torch.tensor([0.25, -0.5])),
    )


class Net(torch.nn.Module):
    def __init__(self):
        super().__init__()
        self.body = torch.nn.Sequential(torch.nn.Conv2d(1, 2, 3, bias=False), torch.nn.BatchNorm2d(2))
        self.fc = torch.nn.Linear(2, 2)

    def forward(self, x):
        return self.fc(self.body(x).mean((2, 3)))


class Doubled(torch.nn.Module):
    def forward(self, x):
        return x + x


def values(tensors):
    return {k: [str(v.dtype)[6:], list(v.shape), v.detach().double().flatten().tolist()] for k, v in tensors.items()}


# The older format has the source of a module's classes beside it, which nobody needs here.
torch.serialization.get_source_lines_and_file = lambda of: (["# the source\n"], 1, "source.py")
torch.manual_seed(1)
net = Net()
optimizer = torch.optim.SGD(net.parameters(), lr=0.1, momentum=0.9)
net(torch.ones(1, 1, 4, 4)).sum().backward()
optimizer.step()
checkpoint = {"epoch": 3, "best": torch.tensor(0.5), "optimizer": optimizer.state_dict(), "state_dict": net.state_dict()}
for suffix, zipped in (("zip", True), ("legacy", False)):
    torch.save(state(), f"state-{suffix}.pth", _use_new_zipfile_serialization=zipped)
    torch.save(checkpoint, f"checkpoint-{suffix}.pth", _use_new_zipfile_serialization=zipped)
    torch.save(net, f"module-{suffix}.pth", _use_new_zipfile_serialization=zipped)
torch.save(state(), "protocol4.pth", pickle_protocol=4)
torch.save([1, 2], "list.pth")
torch.save({"state_dict": state(), "state_dict_ema": net.state_dict()}, "averaged.pth")
if hasattr(torch.jit, "save"):  # PyTorch 2.16 writes no TorchScript; the file is of 1.13
    torch.jit.save(torch.jit.script(Doubled()), "program.pt")
with open("values.json", "w") as f:
    json.dump({"state": values(state()), "net": values(net.state_dict())}, f)
    f.write("\n")
