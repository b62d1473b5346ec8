"""Times a network in one peer. The first line of input is answered with the peer's version; each further one says how large a batch, and
how often. A peer is a function that returns its version, and a function that makes the work of a batch."""
import functools
import json
import sys
import time

import numpy

name, folder, architecture, precision, threads = sys.argv[1:]
threads = int(threads)
random = numpy.random.default_rng(1)


def pixels(batch):
    return random.integers(0, 256, (batch, 224, 224, 3), numpy.uint8)


def values(batch):
    return random.standard_normal((batch, 3, 224, 224), numpy.float32)


def onnx():
    import onnxruntime

    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads, options.inter_op_num_threads = threads, 1
    session = onnxruntime.InferenceSession(folder + "/model.onnx", options, providers=["CPUExecutionProvider"])
    images = pixels if precision == "int8" else values
    return onnxruntime.__version__, lambda batch: functools.partial(session.run, None, {"images": images(batch)})


def litert():
    import ai_edge_litert.interpreter

    interpreter = ai_edge_litert.interpreter.Interpreter(folder + "/model.tflite", num_threads=threads)
    interpreter.allocate_tensors()
    index = interpreter.get_input_details()[0]["index"]

    def run(images):
        for image in images:  # the file takes one at a time
            interpreter.set_tensor(index, image[None])
            interpreter.invoke()

    return ai_edge_litert.__version__, lambda batch: functools.partial(run, pixels(batch))


def pytorch():
    sys.path.insert(0, "internal/tools/bench/torch")
    import networks
    import torch
    import torchvision

    torch.set_num_threads(threads)

    def work(batch):
        # A network for each batch: onednn rearranges quantised weights for the first shape that it sees, and on some CPUs fails at the next.
        model = networks.frozen(getattr(torchvision.models, architecture)(weights=None))
        images = torch.from_numpy(values(batch)).contiguous(memory_format=torch.channels_last)
        model = networks.quantized(model, images[:1]) if precision == "int8" else model.to(memory_format=torch.channels_last)
        return functools.partial(torch.inference_mode()(model), images)

    return torch.__version__.partition("+")[0], work


version, work = {"onnxruntime": onnx, "LiteRT": litert, "PyTorch": pytorch}[name]()
work = functools.cache(work)
sys.stdin.readline()
print(json.dumps({"version": version}), flush=True)
for line in sys.stdin:
    order = json.loads(line)
    run, seconds = work(order["batch"]), []
    for _ in range(order["times"]):
        start = time.perf_counter()
        run()
        seconds.append(time.perf_counter() - start)
    print(json.dumps({"seconds": seconds}), flush=True)
