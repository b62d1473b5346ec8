"""A forward pass in one runtime. The folder holds the batch as pixels.bin, float32 [images, size, size, 3], and the exported models."""
import json
import os

import numpy

import harness

os.environ.update(OPENVINO_TELEMETRY_OPTOUT="1", NNCF_CI="1", ORT_DISABLE_TELEMETRY="1", HF_HUB_DISABLE_TELEMETRY="1")


class Inference(harness.Peer):
    """Each runtime has a method that returns its forward pass."""

    def open(self, runtime, model, folder, size, threads):
        self.model, self.stem, self.threads = model, folder + "/float32", threads
        self.images = numpy.fromfile(folder + "/pixels.bin", numpy.float32).reshape(-1, size, size, 3).transpose(0, 3, 1, 2).copy()
        self.run = getattr(self, runtime)()
        return self.run().ravel().tolist()

    def torchvision(self):
        import networks
        import torch
        import torchvision

        torch.set_num_threads(self.threads)
        model = networks.frozen(torchvision.models.get_model(self.model)).to(memory_format=torch.channels_last)
        batch = torch.from_numpy(self.images).contiguous(memory_format=torch.channels_last)
        return torch.inference_mode()(lambda: model(batch))

    def hub_network(self):
        import torch
        import transformers

        class Pooled(torch.nn.Module):
            def __init__(self, whole):
                super().__init__()
                self.tower = getattr(whole, "vision_model", whole)

            def forward(self, images):
                return self.tower(pixel_values=images).pooler_output

        class Heads(torch.nn.Module):
            """What a detector computes before it reads any words, in the layout of Pupil's map."""

            def __init__(self, whole):
                super().__init__()
                self.whole = whole

            def forward(self, images):
                patches, head = self.whole.image_embedder(images)[0], self.whole.class_head
                return torch.cat([part(patches) for part in (head.dense0, head.logit_shift, head.logit_scale, self.whole.box_head)], -1)

        torch.set_num_threads(self.threads)
        name, _, revision = self.model.removeprefix("hf://").partition("@")
        detects = transformers.AutoConfig.from_pretrained(name, revision=revision or None).model_type.startswith("owl")
        part, kind = (Heads, transformers.AutoModelForZeroShotObjectDetection) if detects else (Pooled, transformers.AutoModel)
        return part(kind.from_pretrained(name, revision=revision or None)).eval().requires_grad_(False)

    def transformers(self):
        """Also exports the model for the other runtimes, in the ways that made them fastest."""
        import openvino
        import torch

        network, batch = self.hub_network(), torch.from_numpy(self.images)
        torch.onnx.export(network, (batch,), self.stem + ".onnx", input_names=["images"], opset_version=20, dynamo=False)
        converted = openvino.convert_model(torch.export.export(network, (batch,)), input=list(batch.shape))
        openvino.save_model(converted, self.stem + ".xml", compress_to_fp16=False)
        return torch.inference_mode()(lambda: network(batch))

    def transformers_bfloat16(self):
        import torch

        network, batch = self.hub_network().bfloat16(), torch.from_numpy(self.images)
        return torch.inference_mode()(lambda: network(batch.bfloat16()).float())

    def onnxruntime(self, ending=".onnx"):
        import onnxruntime

        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads, options.inter_op_num_threads = self.threads, 1
        session = onnxruntime.InferenceSession(self.stem + ending, options, providers=["CPUExecutionProvider"])
        inputs = {session.get_inputs()[0].name: self.images}
        return lambda: session.run(None, inputs)[0]

    def onnx_file(self):
        self.stem = self.model
        return self.onnxruntime("")

    def export_timm(self, name, folder):
        """Writes a network of timm as a model's folder, and returns that."""
        import timm
        import torch

        torch.manual_seed(0)
        trained = "." in name
        model, images = timm.create_model(name, pretrained=trained).eval(), torch.randn(2, 3, 224, 224)
        if not trained:  # gives the batch norms statistics that fit, without which the features vanish
            for module in model.modules():
                if isinstance(module, torch.nn.BatchNorm2d):
                    module.momentum = 1.0
            with torch.no_grad():
                model.train()(images)
        os.makedirs(folder)
        torch.onnx.export(model.eval(), (images,), folder + "/model.onnx", input_names=["images"], dynamic_axes={"images": {0: "N"}}, opset_version=20, dynamo=False)
        with open(folder + "/config.json", "w") as config:
            json.dump({"normalize": {key: model.pretrained_cfg[key] for key in ("mean", "std")}}, config)
        return folder

    def onnxruntime_int8(self):
        from onnxruntime import quantization

        quantization.quantize_dynamic(self.stem + ".onnx", self.stem + ".int8.onnx", op_types_to_quantize=["MatMul"], per_channel=True)
        return self.onnxruntime(".int8.onnx")

    def compile(self, model, **options):
        import openvino

        compiled = openvino.compile_model(model, "CPU", {"INFERENCE_NUM_THREADS": self.threads, "PERFORMANCE_HINT": "LATENCY", **options})
        return lambda: compiled(self.images)[0]

    def converted(self):
        """OpenVINO's own file if there is one, as for a teacher."""
        return self.stem + (".xml" if os.path.exists(self.stem + ".xml") else ".onnx")

    def read(self):
        import openvino

        model = openvino.Core().read_model(self.converted())
        model.reshape(list(self.images.shape))
        return model

    def openvino(self):
        return self.compile(self.read(), INFERENCE_PRECISION_HINT="f32")

    def openvino_bfloat16(self):
        return self.compile(self.read(), INFERENCE_PRECISION_HINT="bf16")

    def openvino_int8(self):
        """Calibrates on the very images that it is then given, which flatters its error. What stays in floats gets OpenVINO's own choice of precision."""
        import nncf

        kind = nncf.ModelType.TRANSFORMER if self.converted().endswith(".xml") else None
        return self.compile(nncf.quantize(self.read(), nncf.Dataset([self.images]), model_type=kind, subset_size=1))


Inference().serve()
