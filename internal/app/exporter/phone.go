package exporter

import (
	"fmt"
	"path"
	"strings"

	"pupil/internal/task"
)

// The phones are targets that write a TFLite file, and differ from that target only in their sample code.
const (
	Android = "android"
	IOS     = "ios"

	phoneTarget = "tflite"
)

// phoneCode is the part of the sample code that depends on MediaPipe's class. In it, MODEL stands for the file.
type phoneCode struct {
	imports       []string // Kotlin's, below com.google.mediapipe
	kotlin, swift string
}

// The names follow MediaPipe's sources, in mediapipe/tasks/java and mediapipe/tasks/ios.
var phoneCodes = map[string]phoneCode{
	"ImageClassifier": {
		imports: []string{"tasks.vision.imageclassifier.ImageClassifier"},
		kotlin: `val classifier = ImageClassifier.createFromFile(context, MODEL)
val result = classifier.classify(BitmapImageBuilder(bitmap).build())
val categories = result.classificationResult().classifications()[0].categories()
`,
		swift: `let classifier = try ImageClassifier(options: options)
let result = try classifier.classify(image: MPImage(uiImage: image))
let categories = result.classificationResult.classifications[0].categories
`,
	},
	"ObjectDetector": {
		imports: []string{"tasks.vision.objectdetector.ObjectDetector"},
		kotlin: `val detector = ObjectDetector.createFromFile(context, MODEL)
for (found in detector.detect(BitmapImageBuilder(bitmap).build()).detections()) {
    val category = found.categories()[0]
    println("${category.categoryName()} ${category.score()} ${found.boundingBox()}") // in pixels
}`,
		swift: `let detector = try ObjectDetector(options: options)
for found in try detector.detect(image: MPImage(uiImage: image)).detections {
    let category = found.categories[0]
    print(category.categoryName ?? "", category.score, found.boundingBox) // in pixels
}`,
	},
	"ImageSegmenter": {
		imports: []string{"framework.image.ByteBufferExtractor", "tasks.core.BaseOptions", "tasks.vision.imagesegmenter.ImageSegmenter"},
		kotlin: `val options = ImageSegmenter.ImageSegmenterOptions.builder()
    .setBaseOptions(BaseOptions.builder().setModelAssetPath(MODEL).build())
    .setOutputCategoryMask(true)
val segmenter = ImageSegmenter.createFromOptions(context, options.build())
val mask = segmenter.segment(BitmapImageBuilder(bitmap).build()).categoryMask().get()
val classes = ByteBufferExtractor.extract(mask) // a byte for each pixel, row by row
println(segmenter.labels[classes.get(0).toInt() and 0xFF])`,
		swift: `options.shouldOutputCategoryMask = true
let segmenter = try ImageSegmenter(options: options)
let mask = try segmenter.segment(image: MPImage(uiImage: image)).categoryMask!
print(segmenter.labels[Int(mask.uint8Data[0])]) // a byte for each pixel, row by row`,
	},
}

// phoneUsage returns Kotlin and Swift that run a TFLite file in MediaPipe, or nothing if that cannot read it. cropped says that the student sees the
// central square of an image.
func phoneUsage(file string, e task.Export, cropped bool) (kotlin, swift string) {
	code, readable := phoneCodes[e.MediaPipe]
	if !readable {
		return "", ""
	}
	switch list := strings.Trim(task.JSON(e.Thresholds), "[]"); {
	case e.Thresholds != nil:
		code.kotlin += "val thresholds = arrayOf<Number>(" + list + ")\nprintln(categories.filter { it.score() >= thresholds[it.index()].toFloat() }.map { it.categoryName() })"
		code.swift += "let thresholds: [Float] = [" + list + "]\nprint(categories.filter { $0.score >= thresholds[$0.index] }.compactMap { $0.categoryName })"
	case strings.HasSuffix(code.kotlin, "\n"): // a classifier
		code.kotlin += "val best = categories.maxBy { it.score() }\nprintln(\"${best.categoryName()} ${best.score()}\")"
		code.swift += "let best = categories.max { $0.score < $1.score }!\nprint(best.categoryName ?? \"\", best.score)"
	}
	file, input := path.Base(file), "upright"
	if cropped {
		input = "upright, and cropped to its central square"
	}

	kotlin = "// Add com.google.mediapipe:tasks-vision, and put the model in assets.\n// bitmap is in ARGB_8888, " + input + ".\n"
	for _, name := range append([]string{"framework.image.BitmapImageBuilder"}, code.imports...) {
		kotlin += "import com.google.mediapipe." + name + "\n"
	}
	kotlin += "\n" + strings.ReplaceAll(code.kotlin, "MODEL", strings.ReplaceAll(fmt.Sprintf("%q", file), "$", `\$`))
	swift = fmt.Sprintf("// Add the pod MediaPipeTasksVision, and put the model in the app's bundle.\n// image is a UIImage, %s.\nimport MediaPipeTasksVision\n\n"+
		"let options = %sOptions()\noptions.baseOptions.modelAssetPath = Bundle.main.path(forResource: %q, ofType: nil)!\n%s", input, e.MediaPipe, file, code.swift)
	return kotlin, swift
}
