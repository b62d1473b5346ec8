# The situations of the proving ground. docs/results.md says how to read their rows, and where the sets are from.
#
# A word that begins with @ is a folder: one of those below, or else a path in the folder of sets. A situation that is kept apart must not be looked at while
# a default is chosen. The skin's folder train needs a table with the columns file, diagnosis and lesion.

# Every run is planned for these speeds, which are those of two cores of the Zen 3. `bench ground speeds` checks them.
speeds: {cores: 2, image: 0.005, loading: 1, transformer: 6.5e-12, convolution: 1.7e-11, weight: 2.1e-8}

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

# Folders are cut from the sets, so that a run of two minutes has about as much time for an image as a user's longer one. Images that a cut leaves over join
# its test images, since more of these make the seeds differ less.
folders:
  cats: [{from: cats/train, each: 40}]
  cats-test: [{from: cats/test}, {from: cats/train, skip: 60, each: 60}]
  waste: [{from: trash/train, each: 80}]
  waste-test: [{from: trash/test}, {from: trash/train, skip: 90, each: 100}]
  coffee: [{from: coffee/train, each: 90}]
  coffee-test: [{from: coffee/test}, {from: coffee/train, skip: 100, each: 80}]
  cars: [{from: cars/train, classes: 20}]
  cars-test: [{from: cars/test, classes: 20}]
  groceries: [{from: grocery/train, each: 8}]
  paintings: [{from: pacs/art_painting/truth, each: 60}]

  many-cats: [{from: cats/train, each: 80}]
  many-waste: [{from: trash/train, share: 0.5}]
  many-coffee: [{from: coffee/train, share: 0.7}]
  few-cats: [{from: cats/train, each: 10}]
  other-cats: [{from: cats/train, skip: 10, each: 50, unlabelled: true}]
  few-waste: [{from: trash/train, each: 10}]
  named-waste: [{from: trash/train, each: 10, only: trash}, {from: trash/train, skip: 10, each: 80, unlabelled: true}]
  few-cartoons: [{from: pacs/cartoon/truth, each: 10}]
  other-cartoons: [{from: pacs/cartoon/truth, skip: 10, each: 70, unlabelled: true}]

  photographs: [{from: pacs/photo/train, each: 25}]
  catalogue: [{from: office/amazon/train, each: 20}]
  clinic: [{from: skin/vidir_modern/train, share: 0.25}]
  at-clinic: [{from: skin/rosendahl/truth, share: 0.3, unlabelled: true}]
  at-four-cartoons: [{from: pacs/cartoon/truth, classes: 4, each: 70, unlabelled: true}]
  four-cartoons: [{from: pacs/cartoon/test, classes: 4}]

  old-cats: [{from: cats/train, each: 40, without: Ragdoll}]
  ragdolls: [{from: cats/train, each: 40, only: Ragdoll}]
  half-paintings: [{from: pacs/art_painting/truth, each: 30}]
  more-paintings: [{from: pacs/art_painting/truth, skip: 30, each: 30}]

  some-waste: [{from: trash/train, each: 30}]

# The tiers of runs. train is the default command, without its folder and minutes. With first, it is an update of that run. The score is the accuracy, unless
# judged says otherwise. Those that are timed serve to check the speeds.
short:
  - {kind: all labels, name: cats, train: "@cats", test: cats-test, ways: &alone {no teacher: "... --teacher none"}, timed: true}
  - {kind: all labels, name: waste, train: "@waste", test: waste-test, ways: {no teacher: "... --teacher none", SigLIP: &siglip "... --teacher hf://google/siglip-base-patch16-224"}}
  - {kind: all labels, name: coffee leaves, train: "@coffee", test: coffee-test, ways: *alone}
  - {kind: all labels, name: cars, train: "@cars", test: cars-test, ways: *alone}
  - {kind: all labels, name: paintings, train: "@paintings", test: pacs/art_painting/test, ways: {no teacher: "... --teacher none", SigLIP: *siglip}, apart: true}
  - {kind: series, name: groceries, train: "@groceries", test: grocery/test, ways: *alone, apart: true}
  - {kind: groups, name: tiles, train: &tiles '@tiles/train --groups (T\d+)_', test: tiles/test, judged: AUC, ways: *alone, timed: true}
  - {kind: groups, name: skin by lesion, train: &skin "@skin/vidir_modern/train --groups lesion", test: skin/vidir_modern/test, judged: mean recall, ways: *alone, apart: true}
  - {kind: rare classes, name: cats, train: "@rare/cats/train", test: rare/cats/test, judged: mean recall, ways: *alone}

  - {kind: few labels, name: cats, train: "@few-cats --unlabelled @other-cats", test: cats-test, timed: true,
     ways: {labels alone: "@few-cats --teacher none", teacher's head: "hf://facebook/dinov2-small @few-cats"}}
  - {kind: few labels, name: cartoons, train: "@few-cartoons --unlabelled @other-cartoons", test: pacs/cartoon/test, apart: true,
     ways: {labels alone: "@few-cartoons --teacher none", teacher's head: "hf://facebook/dinov2-small @few-cartoons"}}
  - {kind: names, name: waste with ten examples of trash, train: "@named-waste --classes cardboard,glass,metal,paper,plastic,trash", test: waste-test}

  - {kind: another site, name: cartoons of four classes, train: "@photographs --site @at-four-cartoons", test: four-cartoons, ways: {without the site: "@photographs", SigLIP: *siglip}}
  - {kind: another site, name: catalogue to webcam, train: "@catalogue --site @office/webcam/unlabelled", test: office/webcam/test, ways: {without the site: "@catalogue"}, apart: true}
  - {kind: another site, name: another clinic, train: "@clinic --site @at-clinic", test: skin/rosendahl/test, ways: {without the site: "@clinic"}}

  - {kind: update, name: a new class, first: "@old-cats", train: "@ragdolls", test: cats-test, ways: {fresh run: "@cats"}}
  - {kind: update, name: more paintings, first: "@half-paintings", train: "@more-paintings", test: pacs/art_painting/test, ways: {fresh run: "@paintings"}, apart: true}

  - {kind: own teacher, name: good, train: "@some-waste --teacher @teachers/waste", test: trash/test,
     ways: {labels alone: "@some-waste --teacher none", kl alone: '... --set loss=[{"name":"kl"}]'}}

  - {kind: tags, name: scenes, train: "@scenes/train", test: scenes/test, ways: *alone}
  - {kind: number, name: severity, train: "@leaves/train --task number --label-columns file,severity", test: leaves/test, span: 4, ways: *alone, apart: true}
  - {kind: masks, name: lesions, train: "@lesions/train", test: lesions/test, ways: *alone, timed: true}
  - {kind: boxes, name: blood cells, train: "@blood/train --start-from @weights/yolox_nano.onnx", test: blood/test, ways: *alone, apart: true}

# The users' scale. PyTorch's step is the seconds that it takes on the machine of the speeds, and is what is timed here.
long:
  - {kind: whole set, name: cats, train: "@cats/train", test: cats/test, pytorch: &usual {size: 224, frozen: 3, step: 0.51}, smaller: &fewer {160: 0.36, 128: 0.26}, timed: true}
  - {kind: whole set, name: waste, train: "@trash/train", test: trash/test, pytorch: *usual, smaller: *fewer}
  - {kind: whole set, name: tiles, train: *tiles, test: tiles/test, judged: AUC, pytorch: {size: 320, frozen: 1, whole: true, step: 1.55}, timed: true}
  - {kind: whole set, name: tiles with a recall, train: '@tiles/train --groups (T\d+)_ --min-recall defective=0.8', test: tiles/test, judged: AUC}
  - {kind: whole set, name: groceries, train: "@grocery/train", test: grocery/test, pytorch: *usual, smaller: *fewer, apart: true}
  - {kind: whole set, name: skin by lesion, train: *skin, test: skin/vidir_modern/test, judged: mean recall, pytorch: *usual, smaller: *fewer, apart: true}
  - {kind: whole set, name: flowers, train: "@flowers102/train", test: flowers102/valid, pytorch: *usual, smaller: *fewer, apart: true}
