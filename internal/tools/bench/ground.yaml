# The situations of the proving ground. docs/results.md says how to read their rows, and where the sets are from.
#
# A word that begins with @ is a folder: one of those below, or else a path in the folder of sets. A situation that is kept apart must not be looked at while
# a default is chosen.

# The quick tier. Each set of a group is the home of each other one, and is a site in each of the mixes of ground_heads.go.
sites:
  - - {name: photographs, images: pacs/photo/train}
    - {name: cartoons, images: pacs/cartoon/truth}
    - {name: sketches, images: pacs/sketch/truth}
    - {name: paintings, images: pacs/art_painting/truth, apart: true} # as a home
  - - {name: catalogue, images: office/amazon/train}
    - {name: webcam, images: office/webcam/truth}
    - {name: reflex camera, images: office/dslr/truth, apart: true}
foreign: few-waste # its images stray into a site
homes: # with a few labels of each class, and the other images unlabelled
  - {name: cats, images: many-cats}
  - {name: waste, images: many-waste}
  - {name: coffee leaves, images: many-coffee, apart: true}

# Folders are cut from the sets, so that a run of two minutes has about as much time for an image as a user's longer one.
folders:
  cats: [{from: cats/train, each: 40}]
  waste: [{from: trash/train, each: 80}]
  coffee: [{from: coffee/train, each: 90}]
  groceries: [{from: grocery/train, each: 8}]
  cars: [{from: cars/train, classes: 20}]
  cars-test: [{from: cars/test, classes: 20}]
  skin: [{from: rare/skin/train, each: 70}]
  skewed-skin: [{from: rare/skin/train, share: 0.2}]

  many-cats: [{from: cats/train, each: 80}]
  many-waste: [{from: trash/train, share: 0.5}]
  many-coffee: [{from: coffee/train, share: 0.7}]
  few-cats: [{from: cats/train, each: 10}]
  other-cats: [{from: cats/train, skip: 10, each: 50, unlabelled: true}]
  few-waste: [{from: trash/train, each: 10}]
  other-waste: [{from: trash/train, skip: 10, each: 80, unlabelled: true}]
  few-coffee: [{from: coffee/train, each: 10}]
  other-coffee: [{from: coffee/train, skip: 10, each: 90, unlabelled: true}]

  photographs: [{from: pacs/photo/train, each: 25}]
  sketches: [{from: pacs/sketch/truth, each: 25}]
  catalogue: [{from: office/amazon/train, each: 20}]
  clinic: [{from: skin/vidir_modern/train, share: 0.25}]
  at-paintings: [{from: pacs/art_painting/truth, share: 0.45, unlabelled: true}]
  at-photographs: [{from: pacs/photo/train, share: 0.24, unlabelled: true}]
  at-clinic: [{from: skin/rosendahl/truth, share: 0.3, unlabelled: true}]
  at-four-cartoons: [{from: pacs/cartoon/truth, classes: 4, each: 70, unlabelled: true}]
  four-cartoons: [{from: pacs/cartoon/test, classes: 4}]

  half-coffee: [{from: coffee/train, each: 45}]
  more-coffee: [{from: coffee/train, skip: 45, each: 45}]
  old-cats: [{from: cats/train, each: 40, without: Ragdoll}]
  ragdolls: [{from: cats/train, each: 40, only: Ragdoll}]
  few-old-waste: [{from: trash/train, each: 10, without: plastic}]
  few-plastics: [{from: trash/train, each: 10, only: plastic}]
  miners: [{from: coffee/train, each: 90, only: miner}]
  mistaken-coffee: [{from: coffee/train, each: 90, without: miner}, {from: coffee/train, each: 30, only: miner, as: rust}, {from: coffee/train, skip: 30, each: 60, only: miner}]
  more-cats: [{from: cats/train, skip: 40, each: 10, only: Bengal, as: leopard}]

  some-waste: [{from: trash/train, each: 30}]

# The tier of whole runs. train is the default command, without its folder and minutes. With first, it is an update of that run.
runs:
  - {kind: all labels, name: cats, train: "@cats", test: cats/test, ways: &teachers {no teacher: "... --teacher none",
      DINOv2: "... --teacher hf://facebook/dinov2-small", SigLIP: "... --teacher hf://google/siglip-base-patch16-224"}}
  - {kind: all labels, name: waste, train: "@waste", test: trash/test, ways: *teachers}
  - {kind: all labels, name: coffee leaves, train: "@coffee", test: coffee/test, ways: *teachers, apart: true}
  - {kind: all labels, name: cars, train: "@cars", test: cars-test, ways: *teachers}
  - {kind: all labels, name: skin, train: "@skin", test: rare/skin/test, ways: *teachers, apart: true}
  - {kind: series, name: groceries, train: "@groceries", test: grocery/test, ways: &alone {no teacher: "... --teacher none"}, apart: true}
  - {kind: groups, name: tiles, train: '@tiles/train --groups (T\d+)_', test: tiles/test, recall: true, ways: *alone}
  - {kind: groups, name: skin by lesion, train: "@skin/vidir_modern/train --groups lesion", test: skin/vidir_modern/test, recall: true, ways: *alone, apart: true}
  - {kind: rare classes, name: cats, train: "@rare/cats/train", test: rare/cats/test, recall: true, ways: *alone}
  - {kind: rare classes, name: skin, train: "@skewed-skin", test: rare/skin/test, recall: true, ways: *alone, apart: true}

  - {kind: few labels, name: cats, train: "@few-cats --unlabelled @other-cats", test: cats/test,
     ways: {labels alone: "@few-cats --teacher none", teacher's head: "hf://facebook/dinov2-small @few-cats"}}
  - {kind: few labels, name: waste, train: "@few-waste --unlabelled @other-waste", test: trash/test,
     ways: {labels alone: "@few-waste --teacher none", teacher's head: "hf://facebook/dinov2-small @few-waste"}}
  - {kind: few labels, name: coffee leaves, train: "@few-coffee --unlabelled @other-coffee", test: coffee/test,
     ways: {labels alone: "@few-coffee --teacher none", teacher's head: "hf://facebook/dinov2-small @few-coffee"}, apart: true}
  - {kind: only names, name: waste, train: "@other-waste --classes cardboard,glass,metal,paper,plastic,trash", test: trash/test}

  - {kind: another site, name: photographs to paintings, train: "@photographs --site @at-paintings", test: pacs/art_painting/test,
     ways: {without the site: "@photographs", DINOv2: &dinov2 "... --teacher hf://facebook/dinov2-small", SigLIP: &siglip "... --teacher hf://google/siglip-base-patch16-224"}}
  - {kind: another site, name: sketches to photographs, train: "@sketches --site @at-photographs", test: pacs/photo/test,
     ways: {without the site: "@sketches", DINOv2: *dinov2, SigLIP: *siglip}}
  - {kind: another site, name: cartoons of four classes, train: "@photographs --site @at-four-cartoons", test: four-cartoons,
     ways: {without the site: "@photographs", DINOv2: *dinov2, SigLIP: *siglip}}
  - {kind: another site, name: catalogue to webcam, train: "@catalogue --site @office/webcam/unlabelled", test: office/webcam/test, ways: {without the site: "@catalogue"}, apart: true}
  - {kind: another site, name: another clinic, train: "@clinic --site @at-clinic", test: skin/rosendahl/test, ways: {without the site: "@clinic"}, apart: true}

  - {kind: update, name: more images, first: "@half-coffee", train: "@more-coffee", test: coffee/test, ways: {fresh run: "@coffee"}, apart: true}
  - {kind: update, name: a new class, first: "@old-cats", train: "@ragdolls", test: cats/test, ways: {fresh run: "@cats"}}
  - {kind: update, name: a new class from few labels, first: "@few-old-waste --unlabelled @other-waste", train: "@few-plastics", test: trash/test,
     ways: {fresh run: "@few-waste --unlabelled @other-waste"}}
  - {kind: update, name: corrected labels, first: "@mistaken-coffee", train: "@miners", test: coffee/test, ways: {fresh run: "@coffee"}, apart: true}
  - {kind: update, name: a class under another name, first: "@cats", train: "@more-cats --rename leopard=Bengal", test: cats/test}

  - {kind: own teacher, name: good, train: "@some-waste --teacher @teachers/waste", test: trash/test,
     ways: {labels alone: "@some-waste --teacher none", kl alone: '... --set loss=[{"name":"kl"}]'}}
  - {kind: own teacher, name: strong, train: "@some-waste --teacher @teachers/waste-strong", test: trash/test,
     ways: {labels alone: "@some-waste --teacher none", kl alone: '... --set loss=[{"name":"kl"}]'}}
  - {kind: own teacher, name: random last layer, train: "@some-waste --teacher @teachers/waste-random", test: trash/test, ways: {labels alone: "@some-waste --teacher none"}}

  - {kind: tags, name: scenes, train: "@scenes/train", test: scenes/test, ways: *alone}
  - {kind: number, name: severity, train: "@leaves/train --task number --label-columns file,severity", test: leaves/test, span: 4, ways: *alone, apart: true}
  - {kind: masks, name: lesions, train: "@lesions/train", test: lesions/test, ways: *alone}
  - {kind: boxes, name: blood cells, train: "@blood/train --start-from @weights/yolox_nano.onnx", test: blood/test, ways: *alone, apart: true}
