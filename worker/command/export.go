package command

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/net/target"
	"pupil/worker/export"
	"pupil/worker/export/exporter"
)

func exportCommand() *cobra.Command {
	var o exporter.Options
	var labels config.Labels
	var asJSON bool
	var targets strings.Builder
	for _, t := range target.All {
		fmt.Fprintf(&targets, "  --for %-12s %-8s %s\n", t.Name, t.Ending, t.About)
	}
	fmt.Fprintf(&targets, "  --for %-12s %-8s %s\n", exporter.Android+", "+exporter.IOS, ".tflite", "as tflite, but in RGB for MediaPipe, with code in Kotlin or Swift")
	cmd := &cobra.Command{
		Use:   "export STUDENT --out FILE",
		Short: "Export a student to ONNX, TensorFlow Lite, safetensors or a web page",
		Long: "Export writes a student as FILE.onnx (opset 17, dynamic batch size) or FILE.safetensors. The ONNX model takes\n" +
			"images of shape [N, channels, size, size]. It outputs features, plus logits and probabilities if the student has\n" +
			"a classifier. The preprocessing and the class names are stored in the file's metadata.\n\n" +
			"--for exports for a specific runtime. The model then takes pixel values from 0 to 255 and outputs probabilities,\n" +
			"or features if there is no classifier. The class names are written to a text file next to it.\n\n" +
			targets.String() + "\n" + "--novelty lets the model detect images that belong to none of the classes. --novelty output adds an output named\n" +
			"novelty, which is above 1 for such images. --novelty class adds a class named none to the probabilities, for\n" +
			"runtimes that read only one output. A web page always detects them.\n\n" +
			"For tags, the output scores replaces probabilities, and the metadata has each tag's threshold. For a number, the\n" +
			"outputs are value and range. Neither works with --for photoprism or --novelty class.\n\n" +
			"For masks and boxes, the model takes whole images at one shape: that of the student's usual images, or --shape.\n" +
			"The file scales that input to the size that the student has learned, unless it has only integers.\n" +
			"Images of other proportions get squashed, and so get other answers than from predict. That does not happen\n" +
			"in a web page, or with --shape any, which OpenCV and TensorFlow Lite lack.\n" +
			"Masks are each pixel's probabilities. Boxes are decoded, with scores and classes. --for yolo gives them as YOLOv8\n" +
			"does, for programs that pad the image and suppress overlapping boxes themselves. It takes pixels from 0 to 1.\n" +
			"--for frigate is the same.\n\n" +
			"--for micro writes a network for chips without floating point, and --precision integer writes the same one for\n" +
			"tflite or onnxruntime. It takes the pixels less 128, and leaves the decoding of masks and boxes to the sample code.\n\n" +
			"A cascade becomes one ONNX file in float32, plain or --for onnxruntime. It takes each image twice, as images and as\n" +
			"teacher_images, and outputs probabilities and answered_by. The teacher runs only for the unsure images of a batch.\n\n" +
			"Export prints the file's size, its accuracy on the run's held-out images or on --images, and sample code.\n\n" +
			"STUDENT is the folder or URL of a student (config.json and model.safetensors).",
		Example: "  pupil export runs/one/student --out student.onnx\n" +
			"  pupil export runs/one/best --for onnxruntime --out best.onnx\n" +
			"  pupil export runs/one/student --out features.onnx --head none --fold=false\n" +
			"  pupil export runs/one/student --for opencv --out opencv.onnx\n" +
			"  pupil export runs/one/student --for android --out model.tflite\n" +
			"  pupil export runs/one/student --for tflite --precision int8 --out model.tflite --images photos/\n" +
			"  pupil export runs/one/student --for tflite --novelty class --out model.tflite\n" +
			"  pupil export runs/cells/student --for tflite --shape 640x480 --out model.tflite\n" +
			"  pupil export runs/cells/student --for yolo --out model.onnx\n" +
			"  pupil export runs/one/student --rename tulip=Tulpe --rename rose=Rose --out student.onnx\n" +
			"  pupil export runs/one/student --for micro --out model/\n" +
			"  pupil export runs/one/student --for browser --out page/\n" +
			"  pupil export runs/one/student --out s3://models/student.safetensors",
		Args: config.Args(1, "a student's folder"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			f := cmd.Flags()
			o.Fold, o.Threshold = given(cmd, "fold", f.GetBool), given(cmd, "threshold", f.GetFloat64)
			o.TeacherShare = given(cmd, "teacher-share", f.GetFloat64)
			if !f.Changed("precision") {
				o.Precision = ""
			}
			if o.Labels, err = labelsOf(&labels); err != nil {
				return err
			}
			e, err := exporter.New(console(cmd), o)
			if err != nil {
				return err
			}
			m, err := openStudent(cmd, args[0])
			if err != nil {
				return err
			}
			summary, err := e.Export(cmd.Context(), m)
			if err != nil {
				return err
			}
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(summary)
			}
			summary.Print(cmd.OutOrStdout())
			return nil
		},
	}
	f := cmd.Flags()
	replaceFlag(f, &o.Replace)
	f.StringVar(&o.Out, "out", "", "file or URL to write, ending in .onnx, .safetensors or the extension for --for; a folder for browser and micro")
	f.StringVar(&o.Head, "head", "", "classifier to include: file or URL of a head, own, or none (default: the one that pupil predict uses)")
	f.StringVar(&o.Target, "for", "", "target runtime: "+exporter.TargetNames()+" (default: any that supports ONNX opset 17)")
	f.Bool("fold", true, "fold batch norms into the convolutions; for safetensors, only if this flag is given")
	f.StringVar(&o.Precision, "precision", string(export.Float32),
		"float32, or with --for also float16 (half the size), int8 (under a third of the size, and usually faster)\n"+
			"or integer (no floating point at all, as --for micro always has it)")
	f.StringArrayVar(&o.Images, "images", nil, "images for measuring accuracy and calibrating int8 or integer (repeatable; default: those of the student's run)")
	f.StringArrayVar(&o.Rename, "rename", nil, `rename a class in the exported file: OLD=NEW, or JSON {"OLD": "NEW", ...} (repeatable)`)
	f.BoolVar(&o.Quick, "quick", false, "let the run's quick student answer the easy images first, in one ONNX file that only other programs can run")
	f.StringVar(&o.Novelty, "novelty", "", "detect images of none of the classes, with an extra output or an extra class: output or class (default: off)")
	f.StringVar(&o.Shape, "shape", "", "input of a model for masks or boxes, as WIDTHxHEIGHT, or for ONNX also any\n"+
		"(default: that of the student's usual images; for browser, any)")
	f.StringVar(&o.Name, "name", "", "with --for micro, the name of the files and the prefix in C, so that one program can have several networks (default: model)")
	f.Float64("threshold", 0, "lowest score of the boxes that the model gives (default: each class's own)")
	f.BoolVar(&asJSON, "json", false, "print JSON")
	priorFlag(f, &o.Prior)
	recallFlag(f, &o.MinRecall)
	teacherShareFlag(f)
	labels.Add(f)
	sizeFlag(cmd)
	return cmd
}
