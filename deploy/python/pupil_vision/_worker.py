# Code generated from the commands' flags by their TestKeywords. DO NOT EDIT.

from typing import TypedDict

from ._types import Items, Names, Text


class Load(TypedDict, total=False):
    """The flags of worker serve."""

    batch: int
    "maximum images per batch"
    classes: Names
    "comma-separated class names, for zero-shot classification with an image-text model (SigLIP, CLIP), or the objects to find with a detector (OWL-ViT); a class may have descriptions, as in 'cat=tabby cat|kitten'"
    delay: str
    "how long an image waits for others to fill its batch"
    face_finder: Text
    "ONNX file or URL of YuNet, which finds the faces"
    faces: bool
    "find and align the faces in each photograph; --faces=false takes images as they are (default: as the gallery or head was made, or else if the model has landmarks)"
    gallery: Text
    "file or URL of a gallery, for /v1/identify"
    head: Text
    "classifier to include: file or URL of a head, own, or none"
    insecure: bool
    "listen beyond this machine without tokens, so that anyone who can reach it may ask"
    int8: bool
    "compute in int8 and int16, which is faster on most Intel and AMD CPUs, and meant only for transformers on ARM; the features of ResNets and vision transformers change by 2 to 3%"
    keep_size: Text
    "size at which that folder takes no more images, e.g. 500MB"
    keep_unsure: Text
    "folder to keep a sample of the images in if they are from another site, and those that go to a cascade's teacher, for pupil update"
    min_recall: Items
    "find at least this share of a class, a tag or a kind of box in new images, e.g. defective=0.98, at the price of false alarms (repeatable, or none; default: as the model was trained or calibrated; docs/inspection.md)"
    prior: Text
    "expect the classes to be as frequent as in the training images (labels), or as at the site of this name (default: as the student has learned; that of uneven classes finds all equally well)"
    prompt: Items
    "prompt template for --classes, with {} for the class name; several are averaged (default: a photo of a {}.)"
    size: int
    "input size in pixels; for a transformer, a multiple of its patch size; for masks and boxes, the shorter side (default: the model's own, or the size that its head or gallery was created with)"
    teacher_share: float
    "move a cascade's threshold so that its teacher gets this share of images like the held-out ones, 0 to 1 (default: the share that training chose)"
    threads: int
    "number of batches to compute in parallel"


class Export(TypedDict, total=False):
    """The flags of worker export."""

    assume: Names
    "what missing annotations mean: empty or unlabelled for images, background or strokes for unpainted pixels; no-crowds learns crowds as objects, intended accepts implausible labels, and checked lets predicted labels count in a score"
    fold: bool
    "fold batch norms into the convolutions; for safetensors, only if this flag is given"
    for_: Text
    "target runtime: opencv, yolo, photoprism, onnxruntime, micro, tflite, browser, android, ios"
    head: Text
    "classifier to include: file or URL of a head, own, or none"
    images: Items
    "images for measuring accuracy and calibrating int8 or integer (repeatable; default: those of the student's run)"
    label_columns: Names
    "image and label columns of --labels, by header or position, e.g. id,breed, or file,sea,trees for a column per tag"
    label_encoding: Text
    "text encoding of --labels, e.g. windows-1250, shift_jis or gbk"
    labels: Text
    "label file (CSV, JSON, XML, Parquet, a list, IDX), folder of masks or boxes, or where the classes come from: folders, subfolders, names (file names) or none"
    min_recall: Items
    "find at least this share of a class, a tag or a kind of box in new images, e.g. defective=0.98, at the price of false alarms (repeatable, or none; default: as the model was trained or calibrated; docs/inspection.md)"
    name: Text
    "with --for micro, the name of the files and the prefix in C, so that one program can have several networks"
    novelty: Text
    "detect images of none of the classes, with an extra output or an extra class: output or class"
    precision: Text
    "float32, or with --for also float16 (half the size), int8 (under a third of the size, and usually faster) or integer (no floating point at all, as --for micro always has it)"
    prior: Text
    "expect the classes to be as frequent as in the training images (labels), or as at the site of this name (default: as the student has learned; that of uneven classes finds all equally well)"
    quick: bool
    "let the run's quick student answer the easy images first, in one ONNX file that only other programs can run"
    rename: Items
    "rename a class in the exported file: OLD=NEW, or JSON {\"OLD\": \"NEW\", ...} (repeatable)"
    replace: bool
    "replace the output file even if it is not an earlier output of this command"
    shape: Text
    "input of a model for masks or boxes, as WIDTHxHEIGHT, or for ONNX also any (default: that of the student's usual images; for browser, any)"
    size: int
    "input size in pixels; for a transformer, a multiple of its patch size; for masks and boxes, the shorter side (default: the model's own, or the size that its head or gallery was created with)"
    teacher_share: float
    "move a cascade's threshold so that its teacher gets this share of images like the held-out ones, 0 to 1 (default: the share that training chose)"
    threshold: float
    "lowest score of the boxes that the model gives"


class Scoring(TypedDict, total=False):
    """The flags of worker predict."""

    assume: Names
    "what missing annotations mean: empty or unlabelled for images, background or strokes for unpainted pixels; no-crowds learns crowds as objects, intended accepts implausible labels, and checked lets predicted labels count in a score"
    broken: Text
    "what to do with images that cannot be decoded: fail, or skip and report them"
    label_columns: Names
    "image and label columns of --labels, by header or position, e.g. id,breed, or file,sea,trees for a column per tag"
    label_encoding: Text
    "text encoding of --labels, e.g. windows-1250, shift_jis or gbk"
    labels: Text
    "label file (CSV, JSON, XML, Parquet, a list, IDX), folder of masks or boxes, or where the classes come from: folders, subfolders, names (file names) or none"
    threshold: float
    "mark an image as none of the classes if its top probability is below this; 0: never. It replaces the novelty score, unless --max-novelty is given too (default: use the novelty score, or else the classifier's threshold). For tags: the score at which a tag applies, instead of each tag's own threshold. For boxes: the score from which a box counts, instead of each class's own threshold"


class Compare(TypedDict, total=False):
    """The flags of worker eval."""

    assume: Names
    "what missing annotations mean: empty or unlabelled for images, background or strokes for unpainted pixels; no-crowds learns crowds as objects, intended accepts implausible labels, and checked lets predicted labels count in a score"
    batch: int
    "images per batch; the default is smaller for a transformer"
    broken: Text
    "what to do with images that cannot be decoded: fail, or skip and report them"
    face_finder: Text
    "ONNX file or URL of YuNet, which finds the faces"
    faces: bool
    "find and align the faces in each photograph; --faces=false takes images as they are (default: as the gallery or head was made, or else if the model has landmarks)"
    groups: Text
    "count the --test images of one patient, part or day as a group, and leave out the groups that were learned: a column of a table, a regular expression on the path with the group in parentheses, or none"
    html: Text
    "write an HTML report to this file: accuracy, weakest classes, mistakes and all other results"
    identities: bool
    "with --against, compare the features as a gallery uses them: each image gets the label of the nearest other (default: if a model has no classifier)"
    int8: bool
    "compute in int8 and int16, which is faster on most Intel and AMD CPUs, and meant only for transformers on ARM; the features of ResNets and vision transformers change by 2 to 3%"
    label_columns: Names
    "image and label columns of --labels, by header or position, e.g. id,breed, or file,sea,trees for a column per tag"
    label_encoding: Text
    "text encoding of --labels, e.g. windows-1250, shift_jis or gbk"
    labels: Text
    "label file (CSV, JSON, XML, Parquet, a list, IDX), folder of masks or boxes, or where the classes come from: folders, subfolders, names (file names) or none"
    max_loss: float
    "with --against, the points that the new model may lose, in all and on each class, e.g. 2.5 (default: 1, and none that is clear unless it is much cheaper)"
    max_pixels: int
    "maximum pixels per image; JPEGs from phones may always have up to 268 million"
    min_accuracy: float | str
    "with --against, the least that the new model must score; with --best, take the fastest model that should have this accuracy on new images, e.g. 0.9; if none has, it is the most accurate one, and the exit code is 5"
    min_recall: Items
    "find at least this share of a class, a tag or a kind of box in new images, e.g. defective=0.98, at the price of false alarms (repeatable, or none; default: the model's own; docs/inspection.md)"
    rename: Items
    "with --against, a class that the new model calls differently: OLD=NEW; repeat it for each part of a split or a merge (default: as pupil update has recorded)"
    size: int
    "input size in pixels; for a transformer, a multiple of its patch size; for masks and boxes, the shorter side (default: the model's own, or the size that its head or gallery was created with)"
    teacher_share: float
    "move a cascade's threshold so that its teacher gets this share of images like the held-out ones, 0 to 1 (default: the share that training chose)"
    threads: int
    "number of batches to compute in parallel"
