# Times a network of torchvision: a line of input says how large a batch, and how often.
import functools
import json
import sys
import time

import torch
import torchvision

sys.path.insert(0, "internal/tools/bench/torch")
import networks

architecture, precision, threads = sys.argv[1:]
torch.set_num_threads(int(threads))


@functools.cache
def network(batch):
    """One for each batch: onednn rearranges quantised weights for the first shape that it sees, and on some CPUs fails at the next."""
    model = getattr(torchvision.models, architecture)(weights=None).eval()
    if precision == "int8":
        return networks.quantized(model, torch.randn(1, 3, 224, 224))
    return model.to(memory_format=torch.channels_last)


with torch.no_grad():
    for line in sys.stdin:
        order = json.loads(line)
        model = network(order["batch"])
        images = torch.randn(order["batch"], 3, 224, 224).contiguous(memory_format=torch.channels_last)
        seconds = []
        for _ in range(order["times"]):
            start = time.perf_counter()
            model(images)
            seconds.append(time.perf_counter() - start)
        print(json.dumps({"seconds": seconds}), flush=True)
