package front

// The programs that do the work.
const (
	Coordinator = "coordinator"
	Worker      = "worker"
)

// Command is one of a program's commands that pupil offers.
type Command struct {
	Name    string
	Program string
	Group   string // its heading in pupil's help

	// The everyday commands have a brief help. Its flags are the program's own, with shorter descriptions.
	Summary string
	About   string
	Example string
	Flags   [][2]string // a name with any placeholder, and a description
}

// Commands are in the order of pupil's help.
var Commands = []Command{
	{
		Name: "train", Program: Coordinator, Group: "Make a model", Summary: "Train a model on your images",
		About: `Train a model on IMAGES, and leave it in FOLDER. IMAGES is usually a folder with
a subfolder for each class. After Ctrl-C or a crash, the same command continues.`,
		Example: `  pupil train photos/ flowers --minutes 5
  pupil train photos/ flowers --classes 'rose,tulip,daisy'
  pupil predict flowers new/`,
		Flags: [][2]string{
			{"minutes N", "minutes to take, apart from downloads"},
			{"task TASK", "classes, tags, number, masks or boxes (default: detected)"},
			{"labels PATH", "labels, as labelling tools export them"},
			{"classes A,B", "class names in English, if the images have no labels"},
			{"unlabelled DIR", "more images, which the teacher labels"},
			{"site DIR", "unlabelled images from where the model will be used"},
			{"groups COLUMN", "column that names each image's patient, part or day"},
			{"matters LIST", "what labels depend on: orientation, size, edges, colour"},
			{"min-recall A=0.9", "find at least this share of the class A in new images"},
			{"best", "deliver the teacher too, where it is more accurate"},
			{"max-ms N", "most milliseconds that the model may take for an image"},
		},
	},
	{
		Name: "update", Program: Coordinator, Group: "Make a model", Summary: "Teach a model more images, new classes or another site",
		About: `Continue the training in the folder JOB with more IMAGES, and compare the new
model with the old one. The new one goes into FOLDER, or else into JOB-2.
Nothing in JOB is changed.`,
		Example: `  pupil update flowers more-photos/
  pupil update flowers --site greenhouse/`,
		Flags: [][2]string{
			{"minutes N", "minutes to take, apart from downloads"},
			{"labels PATH", "labels, as labelling tools export them"},
			{"unlabelled DIR", "more images, which the teacher labels"},
			{"site DIR", "unlabelled images from where the model will be used"},
			{"replace", "learn only IMAGES, and drop the old images"},
			{"gate DIR", "ship the new model if it passes on these test images"},
		},
	},
	{
		Name: "check", Program: Coordinator, Group: "Make a model", Summary: "Find wrong labels and duplicates, or choose what to label next",
		About: `Report likely wrong labels, duplicates, outliers and poor images. Your images
are never modified.`,
		Example: `  pupil check photos/ --html report.html
  pupil check few/ --unlabelled many/ --next 50`,
		Flags: [][2]string{
			{"html FILE", "write a report with the images to this file"},
			{"labels PATH", "labels, as labelling tools export them"},
			{"unlabelled DIR", "more images, without labels"},
			{"next N", "list the N unlabelled images whose labels would help most"},
			{"json", "print the findings as JSON"},
		},
	},
	{
		Name: "studio", Program: Coordinator, Group: "Make a model", Summary: "Label, train and export in the browser",
		About: `Open a web page where you label a few images, let a teacher label the rest, and
then train, try and export a model. Everything stays in FOLDER, which by default
is Pupil in your home folder.`,
		Example: "  pupil studio flowers",
		Flags:   [][2]string{{"no-open", "print the page's address without opening a browser"}},
	},
	{
		Name: "predict", Program: Worker, Group: "Use a model", Summary: "Print, save or draw a model's answers, or sort files by them",
		About: `Print the answer for each image. STUDENT is the folder that train has made, or
another model. IMAGES are files, folders, patterns, archives or videos. If they
have labels, the model is also scored.`,
		Example: `  pupil predict flowers new.jpg --top 3
  pupil predict flowers photos/ --csv answers.csv --draw shown/
  pupil predict flowers card/ --sort sorted/`,
		Flags: [][2]string{
			{"top N", "number of classes to show for each image"},
			{"json", "print one JSON object for each image"},
			{"csv FILE", "write the answers to this CSV file"},
			{"draw DIR", "save each image with its answer in this folder"},
			{"sort DIR", "put each file into a subfolder of DIR, by its answer"},
			{"min-recall A=0.9", "find at least this share of the class A"},
			{"prior NAME", "expect the classes' frequencies of `labels`, or of a site"},
			{"keep-unsure DIR", "keep hard and unfamiliar images, for pupil update"},
		},
	},
	{
		Name: "eval", Program: Worker, Group: "Use a model", Summary: "Measure a model, or say which of two to ship",
		About: `Measure the student of a finished run on its held-out images, or any model on
labelled images of your own. With --against, compare it with an old model on the
images that neither has learned. The exit code is 0 only if it may be shipped.`,
		Example: `  pupil eval flowers --html report.html
  pupil eval flowers-2 --against flowers --test new-photos
  pupil eval flowers --best --max-ms 100`,
		Flags: [][2]string{
			{"test DIR", "measure on these labelled images"},
			{"against OLD", "say whether to ship this model or the old one"},
			{"max-loss N", "with --against, the points that it may lose"},
			{"html FILE", "write a report with the weakest classes and the mistakes"},
			{"json", "print the results as JSON"},
			{"best", "choose the best model now, as pupil train --best does"},
			{"max-ms N", "with --best, the most milliseconds for an image"},
			{"min-accuracy 0.9", "with --best, the fastest model that is so accurate"},
		},
	},
	{
		Name: "export", Program: Worker, Group: "Use a model", Summary: "Write a model for a phone, a browser, a chip or ONNX Runtime",
		About: `Write a model as a file for another program, and print the file's size, its
accuracy and sample code.`,
		Example: `  pupil export flowers --out flowers.onnx
  pupil export flowers --for android --out model.tflite
  pupil export flowers --for browser --out page/`,
		Flags: [][2]string{
			{"out PATH", "file or folder to write"},
			{"for TARGET", "android, ios, browser, opencv, frigate, micro and others"},
			{"precision TYPE", "int8 makes the file smaller"},
			{"images DIR", "labelled images to measure the file on"},
		},
	},
	{
		Name: "serve", Program: Worker, Group: "Use a model", Summary: "Answer requests for predictions over HTTP",
		About: `Serve a model at POST /v1/predict. The page at / lets you try it, and
/openapi.json describes the API.`,
		Example: `  pupil serve flowers
  curl -F image=@new.jpg http://127.0.0.1:8088/v1/predict`,
		Flags: [][2]string{
			{"listen ADDRESS", "host and port to listen on"},
			{"tokens-file FILE", "file of tokens, one of which each request must have"},
			{"keep-unsure DIR", "keep hard and unfamiliar images, for pupil update"},
		},
	},

	{Name: "enroll", Program: Worker, Group: "Identities"},
	{Name: "identify", Program: Worker, Group: "Identities"},
	{Name: "gallery", Program: Worker, Group: "Identities"},

	{Name: "extract", Program: Worker, Group: "Networks"},
	{Name: "fit-head", Program: Worker, Group: "Networks"},
	{Name: "calibrate", Program: Worker, Group: "Networks"},
	{Name: "ship", Program: Worker, Group: "Networks"},
	{Name: "inspect", Program: Worker, Group: "Networks"},
	{Name: "cache", Program: Coordinator, Group: "Networks"},

	{Name: "init", Program: Coordinator, Group: "Job files"},
	{Name: "validate", Program: Coordinator, Group: "Job files"},
	{Name: "views", Program: Coordinator, Group: "Job files"},
	{Name: "preview", Program: Worker, Group: "Job files"},
	{Name: "run", Program: Coordinator, Group: "Job files"},
	{Name: "data", Program: Coordinator, Group: "Job files"},
}
