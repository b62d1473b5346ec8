"""Computes the pooled features of a batch in one peer. The first line of input is answered with the peer's version; each further one with the seconds
and the features of one run. A peer is a function that returns its version and its work.

The folder holds the batch as pixels.bin, float32 [images, size, size, 3]. PyTorch starts first, and exports the model there for the others."""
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


def pytorch():
    import openvino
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
    pooled, batch = Pooled().eval().requires_grad_(False), torch.from_numpy(images)
    # Of the ways to export, these gave the fastest models.
    torch.onnx.export(pooled, (batch,), folder + "/float32.onnx", input_names=["images"], opset_version=20, dynamo=False)
    converted = openvino.convert_model(torch.export.export(pooled, (batch,)), input=list(batch.shape))
    openvino.save_model(converted, folder + "/float32.xml", compress_to_fp16=False)
    return torch.__version__.partition("+")[0], torch.inference_mode()(lambda: pooled(batch).numpy())


def onnx():
    import onnxruntime

    path = f"{folder}/{precision}.onnx"
    if precision == "int8":
        from onnxruntime import quantization

        quantization.quantize_dynamic(folder + "/float32.onnx", path, op_types_to_quantize=["MatMul"], per_channel=True)
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads, options.inter_op_num_threads = threads, 1
    session = onnxruntime.InferenceSession(path, options, providers=["CPUExecutionProvider"])
    return onnxruntime.__version__, lambda: session.run(None, {"images": images})[0]


def vino():
    import openvino

    options = {"INFERENCE_NUM_THREADS": threads, "INFERENCE_PRECISION_HINT": "f32", "PERFORMANCE_HINT": "LATENCY"}
    compiled = openvino.compile_model(folder + "/float32.xml", "CPU", options)
    return openvino.__version__.partition("-")[0], lambda: compiled(images)[0]


version, work = {"PyTorch": pytorch, "onnxruntime": onnx, "OpenVINO": vino}[name]()
sys.stdin.readline()
print(json.dumps({"version": version}), file=answers, flush=True)
for _ in sys.stdin:
    start = time.perf_counter()
    features = work()
    seconds = time.perf_counter() - start
    print(json.dumps({"seconds": seconds, "features": features.ravel().tolist()}), file=answers, flush=True)
