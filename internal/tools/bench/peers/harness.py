"""The Python side of process.go."""
import json
import os
import sys
import time


class Peer:
    """A program that is compared with Pupil. Subclasses define run, the work that is timed."""

    def serve(self):
        """Calls the method that each line of input names, and prints its result. An exception ends the process."""
        answers = os.fdopen(os.dup(1), "w")
        os.dup2(2, 1)  # libraries print, too
        for request in map(json.loads, sys.stdin):
            result = getattr(self, request["method"])(**request["args"] or {})
            print(json.dumps(result), file=answers, flush=True)

    def time(self, times):
        wall, cpu = time.perf_counter(), time.process_time()
        for _ in range(times):
            self.run()
        cost = {"wall": (time.perf_counter() - wall) / times, "cpu": (time.process_time() - cpu) / times}
        settle()
        return cost


def settle():
    """Waits up to a second for idle threads to stop spinning, since they would take cores from the next program."""
    for _ in range(100):
        cpu = time.process_time()
        time.sleep(0.01)
        if time.process_time() - cpu < 0.001:
            return
