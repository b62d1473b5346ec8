# Code generated from the commands' flags by their TestKeywords. DO NOT EDIT.

from typing import TypedDict

from ._types import Items, Names, Text


class Train(TypedDict, total=False):
    """The flags of coordinator train."""

    about: Text
    "what the names of --classes or of the folders are, e.g. 'breeds of cats', or a full prompt with {} for the class name"
    assume: Names
    "what missing annotations mean: empty or unlabelled for images, background or strokes for unpainted pixels; no-crowds learns crowds as objects, intended accepts implausible labels, and checked lets predicted labels count in a score"
    best: bool | str
    "also leave FOLDER/best: the most accurate model within --max-ms and --max-mb, or else the cheapest within a point of the most accurate. --best=MODEL takes one of quicker, int8, quick, student, cascade, teacher"
    chip: Text
    "count the memory of a chip's optimised kernels against --ram: esp32-s3"
    classes: Names
    "comma-separated class names in English, from which the teacher labels IMAGES or finds their objects; docs/few-labels.md shows how to describe a class, and docs/boxes.md how to choose among a detector's"
    coordinator: Names
    "coordinator address, http(s)://host:port; a comma-separated list is tried in order. Unless a coordinator responds at the default, the cluster of coordinator login or serve --public-host is used, with its token and CA"
    cores: int
    "cores for the training steps"
    face_finder: Text
    "ONNX file or URL of YuNet, which finds the faces"
    faces: bool
    "find and align the faces in IMAGES, and train a student that tells people apart; it needs no names (default: the teacher is SFace, and the student is that teacher with --shrink 0.5)"
    flash: int | str
    "cut the student until its model.tflite has at most this size, e.g. 500kB or 1MiB; implies --integer"
    for_: Text
    "the program that will run a detector: frigate also trains on close-ups, since that program cuts regions around motion"
    for_cluster: bool
    "train on the cluster at --coordinator, and download the student"
    groups: Text
    "keep the images of one patient, part or day on one side of the hold-out: a column of a table, or a regular expression on the path with the group in parentheses, or none"
    hold_out: float
    "fraction of the images to hold out, e.g. 0.2, or 0 for none"
    integer: bool
    "train a student that runs in int8 from input to output, for a microcontroller or an NPU"
    keep_cancelled: bool
    "with --for-cluster, never resume a cancelled run, and exit with 3; for whatever restarts this command"
    label_columns: Names
    "image and label columns of --labels, by header or position, e.g. id,breed, or file,sea,trees for a column per tag"
    label_encoding: Text
    "text encoding of --labels, e.g. windows-1250, shift_jis or gbk"
    labels: Text
    "label file (CSV, JSON, XML, Parquet, a list, IDX), folder of masks or boxes, or where the classes come from: folders, subfolders, names (file names) or none"
    matters: Names
    "what the labels depend on, so that training never changes it: any of orientation, size, edges and colour, separated by commas (in addition to those that the labelled images show to matter; docs/views.md)"
    max_mb: float
    "choose a student whose weights take at most this many megabytes, in float32"
    max_ms: float
    "choose a student and input size that take at most this many milliseconds per image, on one core of this machine"
    memory: Text
    "memory to plan for, e.g. 16GB"
    min_accuracy: float | str
    "as --best, but FOLDER/best is the fastest model that should have this accuracy on new images, e.g. 0.9; if none has, it is the most accurate one, and the exit code is 5"
    min_recall: Items
    "find at least this share of a class, a tag or a kind of box in new images, e.g. defective=0.98, at the price of false alarms (repeatable, or none; default: that of the student that the job goes on from; docs/inspection.md)"
    minutes: float
    "time budget for everything but downloads, in minutes"
    network: Text
    "with --for-cluster, the speed of each worker's link, e.g. 100Mbit or 10Gbit"
    page: Text
    "serve a live dashboard at this local address, host:port (127.0.0.1:0 picks a free port), and print its URL with a token"
    patience: str
    "how long to wait for a cluster that is unreachable, starting or electing a leader"
    priority: int
    "with --for-cluster, take workers from runs with a lower priority than `N`, which may be negative"
    ram: int | str
    "cut the student and its input until its arena in TFLite Micro has at most this size, e.g. 256kB; implies --integer"
    run: Text
    "with --for-cluster, the name of the run"
    set: Items
    "override a job key, e.g. --set steps=40 (repeatable)"
    shrink: float | str
    "make the student by cutting --teacher to this share of its multiply-adds, e.g. 0.5, or auto to let --max-ms and --max-mb choose; it needs no labels, and keeps the teacher's inputs, outputs and feature space"
    site: Items
    "images from a camera or place where the student will be used; they need no labels, and any in folders named after the classes measure the student there (repeatable, once for each site; docs/sites.md)"
    small: bool
    "train a smaller, faster and less accurate student: MobileNetV3-Small at up to 160 pixels, or for boxes fewer pixels"
    start_from: Text
    "initial weights of the student: a file, a folder, a name such as mobilenet_v2, hf://OWNER/NAME, or none; a folder may have a convolutional network as model.onnx"
    task: Text
    "what an image's label is: classes (one of them), tags (any number of them), number, masks (a class for each pixel) or boxes (around objects)"
    teacher: Text
    "trained network to learn from: a file, a folder, a name such as resnet50, hf://OWNER/NAME, or none; or a file of features (docs/teachers.md) or of a detector's results (docs/boxes.md) (default: DINOv2 or SigLIP, whichever does better on your images)"
    tls_ca: Text
    "PEM certificate of the cluster's CA; may contain several during a rotation"
    tls_cert: Text
    "PEM certificate of this host or client; all three TLS files are reloaded when they change"
    tls_key: Text
    "PEM private key of the certificate"
    token: Text
    "cluster token; prefer PUPIL_TOKEN, since other users can see flags"
    token_file: Text
    "file that contains the cluster token"
    unlabelled: Text
    "additional images without labels; the teacher labels them for the student"
    verbose: bool
    "print every choice and figure, as in FOLDER/train.log"
    worker_binary: Text
    "path of the worker executable"
    workers: int
    "number of worker processes"


class Update(TypedDict, total=False):
    """The flags of coordinator update."""

    assume: Names
    "what missing annotations mean: empty or unlabelled for images, background or strokes for unpainted pixels; no-crowds learns crowds as objects, intended accepts implausible labels, and checked lets predicted labels count in a score"
    best: bool | str
    "also leave FOLDER/best: the most accurate model within --max-ms and --max-mb, or else the cheapest within a point of the most accurate. --best=MODEL takes one of quicker, int8, quick, student, cascade, teacher"
    classes: Names
    "comma-separated names of new classes, for a student that was trained from class names"
    coordinator: Names
    "coordinator address, http(s)://host:port; a comma-separated list is tried in order. Unless a coordinator responds at the default, the cluster of coordinator login or serve --public-host is used, with its token and CA"
    cores: int
    "cores for the training steps"
    exactly: bool
    "continue JOB's own student, even if it has later updates"
    for_cluster: bool
    "train on the cluster at --coordinator, and download the student"
    groups: Text
    "keep the images of one patient, part or day on one side of the hold-out: a column of a table, or a regular expression on the path with the group in parentheses, or none"
    hold_out: float
    "fraction of the new images to hold out, or 0 for none"
    keep_cancelled: bool
    "with --for-cluster, never resume a cancelled run, and exit with 3; for whatever restarts this command"
    label_columns: Names
    "image and label columns of --labels, by header or position, e.g. id,breed, or file,sea,trees for a column per tag"
    label_encoding: Text
    "text encoding of --labels, e.g. windows-1250, shift_jis or gbk"
    labels: Text
    "label file (CSV, JSON, XML, Parquet, a list, IDX), folder of masks or boxes, or where the classes come from: folders, subfolders, names (file names) or none"
    matters: Names
    "what the labels depend on, so that training never changes it: any of orientation, size, edges and colour, separated by commas (in addition to those that the labelled images show to matter; docs/views.md)"
    memory: Text
    "memory to plan for, e.g. 16GB"
    min_accuracy: float | str
    "as --best, but FOLDER/best is the fastest model that should have this accuracy on new images, e.g. 0.9; if none has, it is the most accurate one, and the exit code is 5"
    min_recall: Items
    "find at least this share of a class, a tag or a kind of box in new images, e.g. defective=0.98, at the price of false alarms (repeatable, or none; default: that of the student that the job goes on from; docs/inspection.md)"
    minutes: float
    "time budget for everything but downloads, in minutes"
    network: Text
    "with --for-cluster, the speed of each worker's link, e.g. 100Mbit or 10Gbit"
    page: Text
    "serve a live dashboard at this local address, host:port (127.0.0.1:0 picks a free port), and print its URL with a token"
    patience: str
    "how long to wait for a cluster that is unreachable, starting or electing a leader"
    priority: int
    "with --for-cluster, take workers from runs with a lower priority than `N`, which may be negative"
    reclassify: Names
    "rename, split or merge the student's classes: OLD=NEW, comma-separated, such as cat=Bengal,cat=Persian or cat=pet,dog=pet"
    rename: Names
    "read a label of IMAGES as another class: LABEL=CLASS, comma-separated"
    replace: bool
    "IMAGES are the whole collection: drop the old images and classes that it lacks"
    run: Text
    "with --for-cluster, the name of the run"
    set: Items
    "override a job key, e.g. --set steps=40 (repeatable)"
    site: Items
    "images from a camera or place where the student will be used; they need no labels, and any in folders named after the classes measure the student there (repeatable, once for each site; docs/sites.md)"
    teacher: Text
    "trained network to learn from, as for pupil train but not a file of features, or none"
    tls_ca: Text
    "PEM certificate of the cluster's CA; may contain several during a rotation"
    tls_cert: Text
    "PEM certificate of this host or client; all three TLS files are reloaded when they change"
    tls_key: Text
    "PEM private key of the certificate"
    token: Text
    "cluster token; prefer PUPIL_TOKEN, since other users can see flags"
    token_file: Text
    "file that contains the cluster token"
    unlabelled: Text
    "additional images without labels; the teacher labels them for the student"
    verbose: bool
    "print every choice and figure, as in FOLDER/train.log"
    worker_binary: Text
    "path of the worker executable"
    workers: int
    "number of worker processes"
