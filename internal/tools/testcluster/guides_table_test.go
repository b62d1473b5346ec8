package testcluster_test

// stopServers is a line that a change can add to a page's commands, where the page has the reader stop the servers.
const stopServers = "# Stop the servers.\n"

// needsQuick is why the commands for a quick student have tests of their own.
const needsQuick = "a quick student takes more held-out images than the guides have"

// anyLoss lets a model pass a comparison, although the guides have too few images to judge it.
const anyLoss = " --max-loss 100"

// guides are the pages that TestGuides follows. Their samples come from photographs, and their figures say what the test's few images
// must give instead. Any figure that is not listed must be the page's own, except for timings.
//
// In commands, $NET is the start of loopback addresses that only this page uses: $NET.1, $NET.2 and so on.
var guides = []guidePage{
	{
		file: "docs/boxes.md", needs: "detectors",
		setup: "mkdir aquarium && cp -r cells/few aquarium/train && cp -r cells/few aquarium/valid",
		changes: []string{
			`'raccoon,cat'|raccoon`, "'raccoon=red circle'",
			`photos/`, "garden/",
			`zebra,vehicle=car\|truck`, "disc,thing=Square",
			`zebra,elephant`, "disc,square",
		},
		figures: []string{"205 images for training, 5 of them with boxes of 3", "6 images for training, 3 of them with boxes of 2"},
		leaves:  "finder/job/caught.png counter/job/labels.png counter/predicted.png guessed/new.txt",
	},
	{
		file: "docs/quickstart.md",
		changes: []string{
			`make build`, "cd ..", // The programs are built, and the shell starts in the quick start's folder.
			`photos && (tar .*) photos\nmv photos(.*) new`, "all && $1 all\nmv all$2 other", // The reader has images already.
		},
		figures: firstFigures,
	},
	{
		file:    "README.md",
		changes: []string{`breeds`, "cats"},
		figures: append([]string{
			"at 224 x 224 pixels", "at 128~160 x 128~160 pixels",
			"27.2 MB", "26~28 MB",
			"18.3 MB", "18~19 MB",
			"200 held-out images", "15 held-out images",
			"expect 90% to 98%", "expect 50~85% to 90~100%",
		}, firstFigures...),
		unrun: map[string]string{"coordinator ": needsMachines, "worker ": needsMachines},
	},
	{
		file:    "docs/few-labels.md",
		changes: []string{`Bengal,Birman,Persian --about '.*'`, "Bag,Sneaker,Trouser --about clothes", `cat=tabby cat\|kitten,dog,other'`, "bag=handbag|purse,sneaker,other' --assume intended"},
		figures: []string{
			"1424 unlabelled images: Birman 156, British_Shorthair 125", "42 unlabelled images: Birman 14~18, British_Shorthair 12~16",
			"expect 68% to 94%", "expect 40~90% to 85~100%",
			"350 of 386 images whose class is known, 90.7%", "19~21 of 21 images whose class is known, 90~100%",
			"395 unlabelled images: Persian 133, Birman 132, Bengal 130", "42 unlabelled images: Persian 14~20, Birman 11~17, Bengal 8~14",
		},
		leaves: "few-cats/job/caught.png named/job/caught.png report.html features.npy",
	},
	{
		file: "docs/sites.md", needs: "cats",
		changes: []string{`^pupil update`, "mv animals with-site && mv cats animals\n$0"}, // This student lacks the site.
		figures: []string{
			"99.5% right   17.8 MB", "80~100% right 17~20 MB",
			"200 held-out images from home; expect 96% to 100% on new", "15 held-out images from home; expect ...", // Some pass for a series.
			"98% of 87 held-out", "80~100% of 20 held-out",
		},
		leaves: "with-site/job/caught.png animals-2/student",
	},
	{
		file: "docs/best.md",
		changes: []string{
			`--best=cascade`, "$0 --hold-out 0.3", // A cascade needs 20 held-out images.
			`--teacher-share 0.3`, "$0 --keep-unsure unsure", // Nobody sends images to the server.
			`--best --max-ms 50`, "--best=cascade --max-ms 5000", // The later commands need a cascade, on a machine of any speed.
		},
		figures: []string{
			"101 held-out", "21 held-out",
			"85.1% right   18.0 MB", "80~100% right 18~19 MB",
			"90.1% right  126.7 MB", "80~100% right 45~46 MB",
			"84.4 for the 49%", "... for the 0~50%",
			"90.1% right  108.7 MB", "80~100% right 27~28 MB",
		},
		unrun:  map[string]string{"pupil train photos breeds": needsQuick, "pupil eval breeds": needsQuick},
		leaves: "cars/best/cascade.json cars/best/teacher cars/student cars-2/best",
	},
	{
		file: "docs/phone.md", needs: "cats cars finder",
		changes: []string{`cars-test/`, "new-photos/", `frames/`, "cells/few/"},
		figures: []string{
			"5.05 MB", "4.8~5.3 MB",
			"23.11 MB", "22~24 MB",
			"float32: 95.0%, with int8: 95.0%; the same class: 99.0%", "float32: 80~100%, with int8: 80~100%; the same class: 85~100%",
			"accuracy: 95.0% of 200", "accuracy: 80~100% of 15",
		},
		unrun:  map[string]string{"pupil export waste": needsQuick},
		leaves: "model.tflite labelmap.txt page/index.html student.onnx best.onnx model.onnx",
	},
	{
		file: "docs/accuracy.md", needs: "tiles tiles-2 patients",
		changes: []string{
			`photos moles`, "patients moles",
			`^pupil train photos cats`, "mkdir own && mv photos own/train && mv more-photos own/test && mv own photos\n$0",
			`^pupil predict moles/student new/ +#`, "pupil train patients moles --site clinic-b --teacher hf://facebook/dinov2-small\n$0", // The last example needs that site.
			`new/`, "sample/",
			`--against tiles`, "$0" + anyLoss,
		},
		setup: "mv cartoons clinic-b",
		figures: append([]string{
			"70.7%     77.4%     +6.8 ± 12.8  133 images", "80~100% 80~100% ... 20 images",
			"98.1%     99.2%      +1.1 ± 2.5  263 images", "30~100% 30~100% ... 20 images",
			"  (mean recall)        84.4%     88.3%      +4.0 ± 6.3  396 images\n", "", // The test's classes are even.
			"88.9%     91.9%      +3.0 ± 4.3", "65~100% 65~100% ...",
			"0.917     0.943  +0.026 ± 0.033", "0.9~1 0.9~1 ...",
			"The new model corrects 17 mistakes and adds 5.\n", "",
			"The difference is within the margin of error: mean recall 88.3% against 84.4% (+4.0 ± 6.3). More labelled images would narrow it.\n", "",
		}, comparedFigures...),
		leaves: "model.onnx",
	},
	{
		file: "docs/inspection.md", needs: "tiles",
		setup:   "mv tiles calibrated", // The update and its comparison are those of the uncalibrated student.
		changes: []string{`calibrate tiles`, "calibrate calibrated", ` --max-loss 3`, anyLoss},
		figures: append([]string{
			"449 images for training, in 2 classes; 233 held", "56 images for training, in 2 classes; 28 held",
			"82.2% mean recall", "80~100% right",
			"233 held-out images in 37 groups; AUC 0.906", "28 held-out images in 14 groups; AUC 0.9~1",
			"expect 56% of good to be flagged", "expect ...% of good to be flagged; that has a wide margin...",
			"92.5% of 133 images (81.6 to 97.1)", "80~100% of 20 images (50~85 to 90~100)",
			"61.6% of the other", "0~70% of the other",
			"0.879     0.885  +0.007 ± 0.085", "0.9~1 0.9~1 ...",
			"92.5%     92.5%     +0.0 ± 10.0  133 images", "80~100% 80~100% ... 20 images",
			"61.6%     59.7%      -1.9 ± 9.5", "0~70% 0~70% ...",
			"The difference is within the margin of error: false alarms 59.7% against 61.6% (-1.9 ± 9.5). More labelled images would narrow it.\n", "",
		}, comparedFigures...),
		leaves: "report.html heat",
	},
	{
		file: "docs/update.md", needs: "cats cars exports",
		changes: []string{
			`more-photos --labels`, "birds-2 --labels",
			`Bengal,c2=Birman`, "Bag,c2=Sneaker",
			`--(test|gate) new-photos`, "$0 --assume intended" + anyLoss,
			`this-week`, "more-photos",
			`cats(/best| --unlabelled)`, "cars$1",
			`--keep-unsure`, "--teacher-share 0.3 $0", // Otherwise the student is sure of all these images.
		},
		leaves: "cats-2/student cats-3/student cats-2/job/start cars-2/student",
	},
	{
		file: "docs/teachers.md", needs: "cats",
		setup:   "mv cats/student my-resnet && pupil extract hf://facebook/dinov2-small photos --int8 --out features.npy",
		changes: []string{`dinov2-base`, "dinov2-small", `224 photos`, "224 few"}, // These take a fraction of the time.
	},
	{
		file:    "docs/install.md", // The programs find the example from where they are installed.
		setup:   `mkdir ../installed && cp -P "$(dirname "$(command -v pupil)")"/{pupil,worker} ../installed && export PATH=$PWD/../installed:$PATH`,
		changes: []string{`--example`, "$0 --set epochs=1", `^pupil predict`, "env -u HF_HUB_CACHE $0"}, // SigLIP is too large to download each time.
	},
	{
		file: "docs/operations.md", needs: "job store siglip",
		changes: []string{
			`10\.0\.0\.`, "$$NET.",
			`/var/lib/pupil`, "a",
			`s3://bucket/photos`, "$$UPLOADED --model siglip", // The real one would take 800 MB to upload.
			`^(.* --id )a( --peers .* --raft \S+)1(:7071 --listen \S+)1(:7070 --data )a(.*)a\.example(.*)a\.example(.*\n)`, // The page shows one of three.
			"$0" + "${1}b${2}2${3}2${4}b${5}b.example${6}b.example$7" + "${1}c${2}3${3}3${4}c${5}c.example${6}c.example$7",
			`^coordinator priority cats --to 1`, "coordinator submit job.yaml --run cats --min-workers 2\n$0", // This run waits for a second worker.
			`^coordinator init photos job --w`, "coordinator cancel cats\n$0",
			`^coordinator broker`, "coordinator certs issue --host n,$$NET.9 && cp certs/n.* .\n$0",
			`^coordinator certs init.*`, "$0 && cp certs/* .",
			`^coordinator members recover`, stopServers + "$0",
			`^(.* --public-host) a.lan`, "unset PUPIL_TOKEN_FILE PUPIL_TLS_CA\n$1 $$NET.1 --listen $$NET.1:7070 --raft $$NET.1:7071",
			`faces-1 --resume`, "cats --resume", // That is the unfinished run.
		},
		unrun: map[string]string{
			"coordinator serve ...":                                incomplete,
			"coordinator serve --id d":                             incomplete,
			"coordinator serve --id a --data":                      incomplete,
			"coordinator invite --member":                          needsMachines,
			"coordinator serve --data cluster --public-host d.lan": needsMachines,
		},
	},
	{
		file: "docs/tags.md",
		figures: []string{
			"1132 images for training, with 5 tags (--task tags); 200 held", "57 images for training, with 3 tags (--task tags); 15 held",
			"mAP 96.5%", "mAP 85~100%",
			"mean error 0.17", "mean error 0~0.9", // The labels' own noise gives 0.5.
			`"value":1`, `"value":2~4`,
			`"novelty":0.41`, `"novelty":0~1`,
		},
		changes: []string{`scenes tagger --task tags --classes .*`, "many named --task tags --classes 'bag,sneaker,trouser'"},
		leaves:  "grader/predicted.svg",
	},
	{
		file: "docs/chips.md",
		figures: []string{
			"at 160 pixels it takes 498 kB of flash and 236 kB", "at 128~160 pixels it takes 475~500 kB of flash and 190~256 kB",
			"[1, 160, 160, 3]", "[1, 128~160, 128~160, 3]",
		},
	},
	{
		file:    "docs/masks.md",
		figures: []string{"192 images for training, 5 of them with masks", "6 images for training, 3 of them with masks"},
		leaves:  "spots/job/labels.png out/new.png",
	},
	{
		file: "docs/check.md", needs: "faults",
		figures: []string{
			"16 labels may be wrong", "2~4 labels may be wrong", // There are three of each fault, and one series.
			"19 images have duplicates", "3~6 images have duplicates", // Some trousers pass for copies.
			"33 images are in 13 series", "5~20 images are in 1~3 series",
		},
		leaves: "report.html",
	},
	{
		file:   "docs/shrink.md",
		setup:  "cp -r ../deploy/examples/fashion-teacher MODEL && cp new.jpg party.jpg && pupil enroll MODEL few --gallery people.gallery",
		leaves: "smaller.onnx smaller/student/teacher.json mine/student",
	},
	{
		file: "docs/faces.md", needs: "faces",
		changes: []string{
			`hf://opencv/face_recognition_sface`, "MODEL",
			`--faces --minutes`, "--faces --teacher MODEL --minutes",
			`^pupil enroll`, "rm -f people.gallery\n$0", // The student's gallery and the teacher's are alternatives.
		},
		leaves: "people.gallery faces.csv model.tflite",
	},
	{
		file: "docs/unknown.md", needs: "cats",
		setup: "cp garden/3.png screenshot.png && mkdir parts && mv photos/Bag parts/good && mv sample new-parts && mv few people\n" +
			"rm -r photos && cp -r cats photos && mv cats run",
		figures: []string{"99.0%", "33~100%"},
	},
	{
		file: "docs/student.md", needs: "cats",
		setup:   "mv cats run && mv few people && cp new.jpg door.jpg && cp new.jpg cat.jpg",
		changes: []string{`fit-head run/student photos`, "fit-head run/student new-photos"}, // The held-out images must stay new for eval.
		figures: []string{"0.9312", "0.5~1", "0.7120", "...", "0.6634", "..."},
		leaves:  "answers.csv shown features.npy features.names.txt report.html",
	},
	{
		file: "docs/sort.md", needs: "cats exiftool",
		setup:   "mv cats run && mv sample card && pupil calibrate run new-photos && cp -r run/student model && pupil enroll model few --gallery people.gallery",
		changes: []string{`0\.98`, "0.9 --xmp", `-ext jpg`, "-ext png"}, // Few images can show no more, and ExifTool needs sidecars.
		leaves:  "sorted/Bag sorted/.pupil-sorted.jsonl sorted.csv who.csv",
	},
	{
		file: "docs/video.md", needs: "cats camera",
		setup: "mv cats run",
		changes: []string{
			`--top 1`, "$0 --background Bag",
			`rtsp://(.*)camera.lan`, "http://${1}$$CAMERA", // The test's camera speaks only HTTP and HTTPS.
			`(rtsp(s)://)?camera.lan(:322)?`, "$1$$SECURE_CAMERA",
			`rtsps`, "https",
			`-f v4l2 -i /dev/video0`, "-i card/DCIM/0003.MP4",
		},
		figures: []string{"empty", "Bag", "cat", "Sneaker", "93.4%", "50~100%", "94.3%", "50~100%"},
	},
	{
		file: "docs/integrations.md", needs: "finder listener",
		setup:   "openssl rand -hex 32 > tokens.txt && chmod 600 tokens.txt",
		changes: []string{` --listen 0.0.0.0:8088`, "", `localhost:8080`, "$$LISTENER"},
	},
	{file: "docs/switching.md", changes: []string{`flowers`, "cats"}, leaves: "model.tflite"},
	{file: "docs/networks.md", changes: []string{`--max-ms 2`, "--max-ms 2000"}, leaves: "cats/student"}, // Any machine is that fast.
	{file: "docs/views.md", needs: "job", leaves: "views.png parts/student"},
	{file: "docs/datasets.md", needs: "exports", changes: []string{`photos/ birds`, "birds-2/ birds"}, leaves: "birds/student packed/train/manifest.json sheet.png"},
	{
		file: "docs/storage.md", needs: "job store cluster",
		setup:   "pupil data import few s3://bucket/faces/train",
		changes: []string{`(PUPIL_S3_\w+)=\S+`, "$1=$$$1", `move s3://bucket/runs`, "move s3://bucket/cluster"},
	},
	{file: "docs/security.md", needs: "cluster"},
	{file: "docs/monitoring.md", needs: "cluster listener", changes: []string{` \.\.\.`, "", `10.0.0.9:4318`, "$$LISTENER"}},
	{file: "docs/studio.md", needs: "cluster", changes: []string{`^(\w+ studio flowers)`, stopServers + "$1 --no-open"}, leaves: "flowers"},
	{file: "docs/kubernetes.md", leaves: "certs/ca.pem certs/pupil.pem certs/pupil.key"},
}

// The reasons why a command cannot run here.
const (
	needsMachines = "it needs machines with these names, on which TestClusterGuide runs the like"
	incomplete    = "the page leaves out most of its flags"
)

// comparedFigures are those of the two comparisons of tiles. Which model is ahead on so few images is chance, so the sentences of the verdict are left out.
var comparedFigures = []string{
	"396 images in 53 groups", "40 images in 20 groups",
	"Ship tiles-2: it is ahead, though not clearly.\n", "",
}

// firstFigures are those of the samples that the quick start and the README share.
var firstFigures = []string{
	"1344 images for training, in 12 classes; 200 held", "57 images for training, in 3 classes; 15 held",
	"94.5% right", "80~100% right", // That allows three mistakes.
	"95.0% right", "80~100% right",
	"Bengal 50.9%\tAbyssinian 43.0%\tBombay 1.6%", "Bengal 50~100%\tAbyssinian 0~50%\tBombay 0~25%",
}
