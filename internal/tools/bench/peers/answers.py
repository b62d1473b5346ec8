"""From an image's file to its answer, with OpenVINO or with Pupil's package."""
import os
import shutil
import sys
import tempfile
import time

import harness

os.environ.update(OPENVINO_TELEMETRY_OPTOUT="1")


class Answers(harness.Peer):
    def openvino(self, model, file, **_):
        """OpenVINO chooses its own precision, and OpenCV reads as few pixels as fill the input. The outputs stay as the file gives them."""
        import cv2
        import openvino
        import PIL.Image

        cv2.setNumThreads(1)
        network = openvino.Core().read_model(model)
        height, width = (side.get_length() for side in network.input().partial_shape[2:])
        network.reshape([1, 3, height, width])
        steps = openvino.preprocess.PrePostProcessor(network)
        steps.input().tensor().set_element_type(openvino.Type.u8).set_layout(openvino.Layout("NHWC"))
        steps.input().model().set_layout(openvino.Layout("NCHW"))
        steps.input().preprocess().convert_element_type().mean([123.7, 116.3, 103.5]).scale([58.4, 57.1, 57.4])
        compiled = openvino.compile_model(steps.build(), "CPU", {"INFERENCE_NUM_THREADS": 1, "PERFORMANCE_HINT": "LATENCY"})
        request = compiled.create_infer_request()
        reductions = {8: cv2.IMREAD_REDUCED_COLOR_8, 4: cv2.IMREAD_REDUCED_COLOR_4, 2: cv2.IMREAD_REDUCED_COLOR_2}

        def run(file=file):
            with PIL.Image.open(file) as header:
                spare = min(header.size) / min(width, height)
            pixels = cv2.imread(file, next((flag for factor, flag in reductions.items() if factor <= spare), cv2.IMREAD_COLOR))
            pixels = cv2.cvtColor(cv2.resize(pixels, (width, height)), cv2.COLOR_BGR2RGB)
            return request.infer(pixels[None], share_outputs=True)

        self.run = run

    def each(self, files):
        """Returns the seconds that OpenVINO takes for each file."""
        seconds = []
        for file in files:
            began = time.perf_counter()
            self.run(file)
            seconds.append(time.perf_counter() - began)
        return seconds

    def package(self, model, file, programs, folder):
        """Runs the package's source with the programs that were built, as a wheel has them."""
        root = tempfile.mkdtemp(dir=folder)
        os.symlink(os.path.abspath(programs), shutil.copytree("deploy/python/pupil_vision", root + "/pupil_vision") + "/bin")
        sys.path.insert(0, root)
        import pupil_vision

        loaded = pupil_vision.load(model, threads=1)
        self.run = lambda: loaded.predict(file)


Answers().serve()
