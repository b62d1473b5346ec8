package exporter

import (
	"fmt"
	"path"
	"strings"

	"pupil/internal/task"
	"pupil/worker/export"
)

// The phones are targets that write a TFLite file for MediaPipe. They differ from that target in their sample code, and in always taking colour.
const (
	Android = "android"
	IOS     = "ios"

	phoneTarget = "tflite"
	embedder    = "ImageEmbedder" // MediaPipe's class for a file without a classifier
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
	embedder: {
		imports: []string{"tasks.vision.imageembedder.ImageEmbedder"},
		kotlin: `val embedder = ImageEmbedder.createFromFile(context, MODEL)
val embedding = embedder.embed(BitmapImageBuilder(bitmap).build()).embeddingResult().embeddings()[0]
println(embedding.floatEmbedding().toList()) // ImageEmbedder.cosineSimilarity compares two embeddings`,
		swift: `let embedder = try ImageEmbedder(options: options)
let embedding = try embedder.embed(image: MPImage(uiImage: image)).embeddingResult.embeddings[0]
print(embedding.floatEmbedding!) // ImageEmbedder.cosineSimilarity compares two embeddings`,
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

// fitPhones adds Kotlin and Swift to the summary of a TFLite file. For a phone, it makes them the usage, and lets a grey student take colour.
func (e *Exporter) fitPhones(file string, c *export.Config, s *Summary) {
	outputs, input := task.Export{MediaPipe: embedder}, "upright"
	if c.Own || c.Head != nil {
		outputs = e.task.Export(c.Classes(), c.Calibration)
	}
	if len(s.Landmarks) > 0 {
		input = fmt.Sprintf("with one aligned face of %d x %[1]d pixels", c.Model.Size)
	} else if !s.Whole && s.Width == 0 {
		input = "upright, and cropped to its central square"
	}
	s.Kotlin, s.Swift = phoneUsage(file, outputs, input)
	switch grey, readable := c.Model.Channels == 1, s.Kotlin != ""; {
	case e.phone != "" && readable:
		c.RGB, s.makesGrey = grey, grey
		s.Usage = map[string]string{Android: s.Kotlin, IOS: s.Swift}[e.phone] + "\n\n// This follows MediaPipe's API, but has not been compiled or run on a phone."
	case e.phone != "":
		s.Usage = "# MediaPipe cannot read these outputs. LiteRT can, on a phone as in this Python.\n" + s.Usage
	case grey && readable:
		const instead = "// MediaPipe cannot read this file, which takes grey images. This code needs the file of pupil export --for %s.\n%s"
		s.Kotlin, s.Swift = fmt.Sprintf(instead, Android, s.Kotlin), fmt.Sprintf(instead, IOS, s.Swift)
	}
}

// phoneUsage returns Kotlin and Swift that run a TFLite file in MediaPipe, or nothing if that cannot read it. input describes the image.
func phoneUsage(file string, e task.Export, input string) (kotlin, swift string) {
	code, readable := phoneCodes[e.MediaPipe]
	if !readable {
		return "", ""
	}
	switch list := strings.Trim(task.JSON(e.Thresholds), "[]"); {
	case e.Thresholds != nil && e.Threshold == 0:
		code.kotlin += "val thresholds = arrayOf<Number>(" + list + ")\nprintln(categories.filter { it.score() >= thresholds[it.index()].toFloat() }.map { it.categoryName() })"
		code.swift += "let thresholds: [Float] = [" + list + "]\nprint(categories.filter { $0.score >= thresholds[$0.index] }.compactMap { $0.categoryName })"
	case strings.HasSuffix(code.kotlin, "\n"): // a classifier
		code.kotlin += "val best = categories.maxBy { it.score() }\nprintln(\"${best.categoryName()} ${best.score()}\")"
		code.swift += "let best = categories.max { $0.score < $1.score }!\nprint(best.categoryName ?? \"\", best.score)"
	}
	file = path.Base(file)
	kotlin = "// Add com.google.mediapipe:tasks-vision, and put the model in assets.\n// bitmap is in ARGB_8888, " + input + ".\n"
	for _, name := range append([]string{"framework.image.BitmapImageBuilder"}, code.imports...) {
		kotlin += "import com.google.mediapipe." + name + "\n"
	}
	kotlin += "\n" + strings.ReplaceAll(code.kotlin, "MODEL", strings.ReplaceAll(fmt.Sprintf("%q", file), "$", `\$`))
	swift = fmt.Sprintf("// Add the pod MediaPipeTasksVision, and put the model in the app's bundle.\n// image is a UIImage, %s.\nimport MediaPipeTasksVision\n\n"+
		"let options = %sOptions()\noptions.baseOptions.modelAssetPath = Bundle.main.path(forResource: %q, ofType: nil)!\n%s", input, e.MediaPipe, file, code.swift)
	return kotlin, swift
}
