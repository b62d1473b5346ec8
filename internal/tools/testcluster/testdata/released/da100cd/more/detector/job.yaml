name: detector
task: boxes
dataset: { train: train, test: test }
teacher: { model: spotter.onnx, head: { fit: true, prompt: '{}', descriptions: square=1, detect: true, trained: true, native: true } }
student: { architecture: yolox_nano, width: 0.125, size: 64, resize: 64, decoder: 32, init: start, compare_start: test, letterbox: 2 }
views: { mosaic: 0.25, mosaic_stop: 0.25, close_up: 0.25 }
batch: 4
lanes: 1
steps: 8
collapse: { used_classes: 0 }
optimizer: { name: adamw, learning_rate: 0.003 }
loss: [{ name: pseudo_labels, confidence: 0.5 }]
checkpoint: { every: 5, keep: 2 }
