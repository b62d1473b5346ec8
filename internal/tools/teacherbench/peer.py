"""Computes the pooled features of a batch in one peer. The first line of input is answered with the peer's version; each further one with the seconds
and the features of one run. A peer is a function that returns its version and its work.

The folder holds the batch as pixels.bin, float32 [images, size, size, 3], and what the peers export."""
import json
import os
import sys
import time

import numpy

answers = os.fdopen(os.dup(1), "w")
os.dup2(2, 1)  # exporters print
os.environ.update(OPENVINO_TELEMETRY_OPTOUT="1", ORT_DISABLE_TELEMETRY="1", HF_HUB_DISABLE_TELEMETRY="1")
name, precision, address, folder, size, threads = sys.argv[1:]
size, threads = int(size), int(threads)
images = numpy.fromfile(folder + "/pixels.bin", numpy.float32).reshape(-1, size, size, 3).transpose(0, 3, 1, 2).copy()


def network():
    import torch
    import transformers

    class Pooled(torch.nn.Module):
        def __init__(self):
            super().__init__()
            model, _, revision = address.removeprefix("hf://").partition("@")
            whole = transformers.AutoModel.from_pretrained(model, revision=revision or None)
            self.tower = getattr(whole, "vision_model", whole)

        def forward(self, images):
            return self.tower(pixel_values=images).pooler_output

    torch.set_num_threads(threads)
    return Pooled().eval().requires_grad_(False), torch.from_numpy(images)


def pytorch():
    import torch

    pooled, batch = network()
    return torch.__version__.partition("+")[0], torch.inference_mode()(lambda: pooled(batch).numpy())


def exported():
    path = folder + "/float32.onnx"
    if not os.path.exists(path):
        import torch

        pooled, batch = network()
        torch.onnx.export(pooled, (batch,), path, input_names=["images"], opset_version=20, dynamo=False)  # runs faster than what dynamo exports
    return path


def quantized():
    from onnxruntime import quantization

    path = folder + "/int8.onnx"
    quantization.quantize_dynamic(exported(), path, op_types_to_quantize=["MatMul"], per_channel=True)
    return path


def onnx():
    import onnxruntime

    path = quantized() if precision == "int8" else exported()
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads, options.inter_op_num_threads = threads, 1
    session = onnxruntime.InferenceSession(path, options, providers=["CPUExecutionProvider"])
    return onnxruntime.__version__, lambda: session.run(None, {"images": images})[0]


def vino():
    import openvino
    import torch

    pooled, batch = network()
    converted = openvino.convert_model(torch.export.export(pooled, (batch,)), input=list(batch.shape))  # fuses more than from ONNX
    options = {"INFERENCE_NUM_THREADS": threads, "INFERENCE_PRECISION_HINT": "f32", "PERFORMANCE_HINT": "LATENCY"}
    compiled = openvino.compile_model(converted, "CPU", options)
    return openvino.__version__.partition("-")[0], lambda: compiled(images)[0]


version, work = {"PyTorch": pytorch, "onnxruntime": onnx, "OpenVINO": vino}[name]()
sys.stdin.readline()
print(json.dumps({"version": version}), file=answers, flush=True)
for _ in sys.stdin:
    start = time.perf_counter()
    features = work()
    seconds = time.perf_counter() - start
    print(json.dumps({"seconds": seconds, "features": features.ravel().tolist()}), file=answers, flush=True)
