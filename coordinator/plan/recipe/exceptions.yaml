# These exceptions follow those of every method.
#
# Small images do better with shifts than with crops (86.3 against 84.2). From random weights, Muon is 2 to 5 points ahead of AdamW. Layer decay gains about
# 1.6 points over a uniform rate of 0.0003, but how high a rate a network tolerates depends on its weights. A network from ONNX gets the lowest, since no norm
# undoes what a step does to the scale of a layer. For a chip, a relative rate of 0.1 costs 7 points, and 0.3 diverges. These are single runs.
when: [the teacher sees several views]
views.stored: true # the teacher's features of several views of each image are stored
views.repeat: 2 # or more, as the ladder says
views.mix: 0.5 # every second one is a blend of two images
views.policy: nested # the student sees a part of the teacher's view, with further changes
views.teacher.crop.scale: [0.25, 1] # random crops, which the student sees too
views.teacher.crop.ratio: [0.6, 1.66]
views.teacher.flip: 0.5 # the student sees these flips too; use 0 if left and right matter
views.student.crop.scale: [0.7, 1] # random crops
---
when: [the views are crops, a crop would blur the images or hide their size]
views.student.shift: 0.0625 # small random shifts
views.student.crop: null
---
when: [the views are crops, edges matter and size does not]
views.student.warp: 0.4 # stretches parts of each view, so that the student cannot learn the images by heart
---
when: [the images are grey]
unless: [the images are faces]
views.student.saturation: null
views.student.hue: null
---
when: [the images' exact values may matter]
unless: [the images are faces]
views.student.brightness: null
views.student.contrast: null
views.student.saturation: null
views.student.hue: null
---
when: [the teacher has a head, there are very many classes]
collapse.used_classes: 0 # with this many classes, a student predicts only a few of them in its first few hundred steps
---
when: [the teacher has a head, the task is masks or boxes]
collapse.used_classes: 0 # off, since one class may rightly fill a batch
---
when: [the method was tuned on another student]
optimizer.name: adamw
optimizer.learning_rate: 0.001 # the peak, between warm-up and decay
optimizer.relative: null
optimizer.weight_decay: 0.05
optimizer.layer_decay: null
optimizer.betas: null
schedule: null
---
when: [the method was tuned on another student, the images are faces]
optimizer.learning_rate: 0.0006 # the peak, between warm-up and decay
schedule.warmup: 0.1 # fraction of the steps in which the learning rate rises
---
when: [the method was tuned on another student, the student trains no batch norms]
optimizer.learning_rate: 0.0006 # the peak, between warm-up and decay
optimizer.layer_decay: 0.1 # the first trained layer's share of that rate; early layers need less change
schedule.warmup: 0.1 # fraction of the steps in which the learning rate rises
---
when: [the method was tuned on another student, the default student is fine-tuned]
optimizer.learning_rate: 0.002 # the peak, between warm-up and decay
---
when: [the method was tuned on another student, the student is a network from ONNX]
optimizer.learning_rate: 0.0003 # the peak, between warm-up and decay
---
when: [the student starts from random weights]
optimizer.name: muon # works best from random weights
optimizer.learning_rate: 0.04 # the peak, between warm-up and decay
schedule: null
---
when: [the student starts from random weights, the task is masks or boxes]
optimizer.learning_rate: 0.01 # the peak, between warm-up and decay
---
when: [the student was cut for a chip]
optimizer.name: muon # repairs the cut sooner than AdamW
optimizer.learning_rate: 0.02 # the peak, between warm-up and decay
optimizer.relative: true # that rate is relative to the scale of each layer's weights
optimizer.dense: true # the new classifier learns too slowly with AdamW
optimizer.weight_decay: 0 # the weights are to stay near the pretrained ones
optimizer.layer_decay: null
