"""One rank of torch.distributed over gloo."""
import torch
import torch.distributed as distributed

import harness


class Rank(harness.Peer):
    def open(self, rank, size, file, elements):
        torch.set_num_threads(1)
        distributed.init_process_group("gloo", init_method="file://" + file, rank=rank, world_size=size)
        values = (torch.arange(elements) % 13 - 6).float()
        self.sums = (rank + 1) * values
        distributed.all_reduce(self.sums)
        assert torch.equal(self.sums, size * (size + 1) // 2 * values), "the sum is wrong"
        torch.manual_seed(rank)
        self.gradients = torch.randn(elements)

    def time(self, times):
        distributed.barrier()
        return super().time(times)

    def run(self):
        self.sums.copy_(self.gradients)
        distributed.all_reduce(self.sums)


Rank().serve()
