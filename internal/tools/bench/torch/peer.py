"""PyTorch's side of the benchmark. It reads commands from standard input and answers each on standard output, one JSON
object a line: {"error": text}, or what the command says.

  {"do": "prepare", "spec": {...}}    reads networks and images; answers {"torch", "torchvision", "threads"}
  {"do": "begin"}                     makes optimiser and prior; answers {}
  {"do": "use", "layouts": {...}}     puts networks, by name, into memory layouts; answers {}
  {"do": "check", "lanes": n}         answers {"values": [...]}, figures that must be those of the Go side
  {"do": "choose", "times": n}        takes the faster layout for each network; answers {"layouts", "seconds"}
  {"do": "quantize"}                  makes the teacher one of 8 bits; answers {}
  {"do": "compile"}                   gives the networks to torch.compile; answers {}
  {"do": "run", "times": n}           answers {"cpu", "wall"}, seconds of n runs
"""
import json
import os
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../../loss/testdata"))


class Peer:
    def prepare(self, spec):
        import torch
        import torchvision

        import work

        self.work, threads = work, spec["threads"]
        torch.set_num_threads(threads)
        torch.set_num_interop_threads(1)
        if torch.get_num_threads() != threads:
            raise RuntimeError(f"PyTorch uses {torch.get_num_threads()} threads instead of {threads}")
        kinds = {"step": work.Step, "tuning": work.Tuning, "inference": work.Inference}
        self.run_once = kinds[spec["kind"]](spec)
        return {"torch": torch.__version__, "torchvision": torchvision.__version__, "threads": threads}

    def begin(self):
        self.run_once.begin()
        return {}

    def use(self, layouts):
        for name, layout in layouts.items():
            self.run_once.networks[name].use(layout)
        return {}

    def check(self, lanes):
        return {"values": self.run_once.check(lanes)}

    def choose(self, times):
        spent = self.work.choose(self.run_once, times)
        return {"layouts": {k: n.layout for k, n in self.run_once.networks.items()}, "seconds": spent}

    def quantize(self):
        self.run_once.teacher.quantize()
        self.run_once.run()
        return {}

    def compile(self):
        from torch._inductor import config

        config.freezing = True  # constants of frozen networks are folded, and laid out for oneDNN
        for network in self.run_once.networks.values():
            network.compile()
        for _ in range(2):
            self.run_once.run()
        return {}

    def run(self, times):
        wall, cpu = time.perf_counter(), time.process_time()
        for _ in range(times):
            self.run_once.run()
        cost = {"cpu": time.process_time() - cpu, "wall": time.perf_counter() - wall}
        settle()
        return cost


def settle():
    """Waits, for a second at most, until OpenMP's threads have stopped spinning: they would take cores from the other side."""
    for _ in range(100):
        cpu = time.process_time()
        time.sleep(0.01)
        if time.process_time() - cpu < 0.001:
            return


def main():
    answers = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)  # what libraries print is no answer
    peer = Peer()
    for line in sys.stdin:
        command = json.loads(line)
        try:
            answer = getattr(peer, command.pop("do"))(**command)
        except ModuleNotFoundError as e:
            answer = {"error": f"Python has no {e.name}", "missing": e.name}
        except Exception as e:  # the other side decides what follows
            answer = {"error": f"{type(e).__name__}: {e}"}
        answers.write(json.dumps(answer) + "\n")
        answers.flush()


if __name__ == "__main__":
    main()
