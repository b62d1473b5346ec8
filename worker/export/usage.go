package export

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"pupil/augment"
	"pupil/internal/net/encode"
)

// Usage is a few lines that run a file of ONNX or Safetensors on image.jpg, in the file's folder. The Config is that of the file.
func Usage(file string, c Config) string {
	file = path.Base(file)
	if path.Ext(file) == ".safetensors" {
		return c.safetensorsUsage(file)
	}
	if kept := c.kept(); kept != nil {
		return c.keptUsage(kept, file)
	}
	return lines(
		"import json, numpy as np, onnxruntime",
		c.readImage(),
		"images = "+c.input(),
		fmt.Sprintf("net = onnxruntime.InferenceSession(%q)", file),
		c.runSession("images"),
		c.printAnswer(fmt.Sprintf("json.loads(net.get_modelmeta().custom_metadata_map[%q])", c.exported().NamesKey)),
	)
}

// input is a Python expression that makes an ONNX file's input of the pixels from readImage.
func (c *Config) input() string {
	if c.form.bytes {
		return "pixels"
	}
	mean, std := c.normalisation()
	return fmt.Sprintf(`((pixels / 255 - %s) / %s).transpose(0, 3, 1, 2).astype("float32")`, asJSON(mean), asJSON(std))
}

// Usage is a few lines that run what Files writes, in its folder: Python for image.jpg, HTML for a page, C++ for firmware, or YAML for PhotoPrism.
func (t *Target) Usage(file string, c Config) string {
	file, c.form.yolo = path.Base(file), t.form.yolo
	return t.usage(&c, file, fmt.Sprintf(`open(%q, encoding="utf-8").read().splitlines()`, t.LabelsOf(file)))
}

func (c *Config) onnxRuntimeUsage(file, names string) string {
	run := c.runSession("pixels")
	if c.Quantized.Integer() != nil {
		run = lines(fmt.Sprintf("outputs = net.run(None, {%q: %s})", encode.Images, lessHalf), c.readIntegers())
	}
	return lines("import numpy as np, onnxruntime", c.readImage(), fmt.Sprintf("net = onnxruntime.InferenceSession(%q)", file), run, c.printAnswer(names))
}

func (c *Config) liteRTUsage(file, names string) string {
	fetch := c.fetch(func(i int, _ string) string {
		return fmt.Sprintf(`net.get_tensor(net.get_output_details()[%d]["index"])[0]`, i)
	})
	if own := c.exported().FetchLiteRT; own != nil {
		fetch = own(`[net.get_tensor(output["index"])[0] for output in net.get_output_details()]`)
	}
	input := "pixels"
	if c.Quantized.Integer() != nil {
		const dequantize = `outputs = [(net.get_tensor(o["index"]) - float(o["quantization"][1])) * o["quantization"][0] for o in net.get_output_details()]`
		input, fetch = lessHalf, lines(dequantize, c.readIntegers())
	}
	return lines(
		"import numpy as np",
		"from ai_edge_litert.interpreter import Interpreter",
		c.readImage(),
		fmt.Sprintf("net = Interpreter(%q)", file),
		"net.allocate_tensors()",
		`net.set_tensor(net.get_input_details()[0]["index"], `+input+")",
		"net.invoke()",
		fetch,
		c.printAnswer(names),
	)
}

func (c *Config) openCVUsage(file, names string) string {
	return lines(
		"import cv2, numpy as np",
		"# Pillow resizes as in training. cv2.resize changes the answers a little, and cv2.imread needs swapRB=True.",
		c.readImage(),
		fmt.Sprintf("net = cv2.dnn.readNetFromONNX(%q)", file),
		"net.setInput(cv2.dnn.blobFromImage(pixels[0]))",
		c.forward(),
		c.printAnswer(names),
	)
}

func (c *Config) photoPrismUsage(file, _ string) string {
	name := strings.TrimSuffix(file, ".onnx")
	return lines(
		fmt.Sprintf("# In vision.yml, with %q and labels.txt in the folder %q.", file, "assets/models/"+name),
		"# PhotoPrism writes labels in lower case, and renames some by its own rules: orange becomes fruit.",
		fmt.Sprintf("Models: [{Type: labels, Name: %q, Path: %[1]q, Engine: onnx}]", name),
	)
}

func (c *Config) browserUsage(_, _ string) string {
	e := c.exported()
	return `<!-- Open index.html, or put this into a page of your own in the same folder. -->
<input type="file" accept="image/*"> <output></output>
<script src="model.js"></script> <script src="student.js"></script>
<script>
  const opened = Student.open(model);
  document.querySelector("input").onchange = async ({ target }) => {
    const ` + e.Script + `(await createImageBitmap(target.files[0], { colorSpaceConversion: "none" }));
    document.querySelector("output").textContent = ` + e.Show + `;
  };
</script>`
}

func (c *Config) safetensorsUsage(file string) string {
	return lines(
		"from safetensors import safe_open",
		fmt.Sprintf(`with safe_open(%q, "np") as f:  # "pt" for PyTorch`, file),
		"    tensors = {name: f.get_tensor(name) for name in f.keys()}",
		`    print(len(tensors), "tensors;", f.metadata()["image.fit"])`,
	)
}

// readImage is Python that prepares image.jpg as pixels, uint8 [1, height, width, channels].
func (c *Config) readImage() string {
	if c.Shorter() > 0 {
		return lines(c.openImage(), fmt.Sprintf("width, height = (32 * max(1, int(%d / min(image.size) * n / 32 + 0.5)) for n in image.size)", c.Shorter()),
			fmt.Sprintf("pixels = np.array(image%s).reshape(1, height, width, %d)", c.resize("(width, height)"), c.Model.Channels))
	}
	width, height := c.taken()
	steps, input := c.fitImage(width, height)
	return lines(slices.Concat([]string{c.openImage()}, steps, []string{fmt.Sprintf("pixels = np.array(%s).reshape(1, %d, %d, %d)", input, height, width, c.Model.Channels)})...)
}

// resize is the call that resizes an image of Pillow with the student's filter.
func (c *Config) resize(size string) string {
	return fmt.Sprintf(".resize(%s, Image.%s)", size, strings.ToUpper(cmp.Or(c.Model.Interpolation, "bilinear")))
}

// fitImage returns a Python expression for image at the input's size, and the lines that it needs. They round as pupil predict does, which
// ImageOps.fit does not.
func (c *Config) fitImage(width, height int) (steps []string, input string) {
	whole := c.resize(fmt.Sprintf("(%d, %d)", width, height))
	switch {
	case c.faces():
		return []string{
			"# points.txt has the x and y of the eyes, the nose and the corners of the mouth, the image's left first, as YuNet finds them.",
			fmt.Sprintf(`a, b = np.polyfit(np.loadtxt("points.txt") @ [1, 1j] + 0.5 + 0.5j, np.array(%s) @ [1, 1j] + 0.5 + 0.5j, 1)`, asJSON(c.Model.Landmarks)),
			"a, b = 1 / a, -b / a  # from the aligned face back to the image",
		}, fmt.Sprintf("image.transform((%d, %d), Image.AFFINE, (a.real, -a.imag, b.real, a.imag, a.real, b.imag), Image.BILINEAR)", width, height)
	case c.dense(), c.Whole():
		return nil, "image" + whole
	case c.Model.Resize == 0:
		return []string{"side = min(image.size)", "left, top = ((n - side) // 2 for n in image.size)"}, "image.crop((left, top, left + side, top + side))" + whole
	}
	size, margin := fmt.Sprintf("[%d * n // min(image.size) for n in image.size]", c.Model.Resize), fmt.Sprintf("round((n - %d) / 2)", width)
	switch augment.Cut(c.Model.Crop) {
	case augment.CutSquash:
		size = fmt.Sprintf("(%d, %[1]d)", c.Model.Resize)
	case augment.CutFloor:
		margin = fmt.Sprintf("(n - %d) // 2", width)
	}
	return []string{"image = image" + c.resize(size), "left, top = (" + margin + " for n in image.size)"},
		fmt.Sprintf("image.crop((left, top, left + %d, top + %[1]d))", width)
}

const importPillow = "from PIL import Image, ImageOps"

// openImage is Python that reads image.jpg as image, upright and opaque, with 8 bits and the network's channels.
func (c *Config) openImage() string {
	code, mode := lines(importPillow, `image = ImageOps.exif_transpose(Image.open("image.jpg"))`), "RGB"
	if c.Model.Channels == 1 {
		mode = "L"
	}
	if c.deep() {
		code = lines(code, `if image.mode[0] in "IF":  # deep grey; Pillow cannot read deep colour, which needs the same scaling`,
			fmt.Sprintf(`    image = Image.fromarray(np.interp(np.array(image), %s, [0, 255]).round().astype("uint8"))`, asJSON(c.Model.Levels)))
	}
	under, _ := c.background() // the model has been opened with these tones
	return lines(code, fmt.Sprintf(`image = Image.alpha_composite(Image.new("RGBA", image.size, (%d, %d, %d)), image.convert("RGBA")).convert(%q)`, under[0], under[1], under[2], mode))
}

// outputs are the names of the outputs that users want.
func (c *Config) outputs() []string {
	if len(c.Classes()) == 0 {
		return []string{encode.Features}
	}
	return c.exported().Outputs
}

// fetch is Python that assigns each output to a variable, given an expression for it.
func (c *Config) fetch(expression func(i int, name string) string) string {
	var code []string
	for i, name := range c.outputs() {
		variable := name
		if name == "range" { // which Python has already
			variable = "low, high"
		}
		code = append(code, variable+" = "+expression(i, name))
	}
	return lines(code...)
}

// fetchAll is fetch with one call, which takes a list of names.
func (c *Config) fetchAll(call string) string {
	return lines("outputs = "+fmt.Sprintf(call, asJSON(c.outputs())), c.fetch(func(i int, _ string) string { return fmt.Sprintf("outputs[%d][0]", i) }))
}

func (c *Config) runSession(input string) string {
	call := fmt.Sprintf("net.run(%%s, {%q: %s})", encode.Images, input)
	switch names := c.outputs(); {
	case len(names) == 1:
		return names[0] + " = " + fmt.Sprintf(call, asJSON(names)) + "[0][0]"
	case c.dense():
		return strings.Join(names, ", ") + " = " + fmt.Sprintf(call, asJSON(names))
	}
	return c.fetchAll(call)
}

func (c *Config) forward() string {
	if c.dense() {
		return fmt.Sprintf("mask = net.forward(%q)[0].argmax(0)", encode.Probabilities)
	}
	if names := c.outputs(); len(names) == 1 {
		return fmt.Sprintf("%s = net.forward(%[1]q)[0]", names[0])
	}
	return c.fetchAll("net.forward(%s)")
}

// printAnswer takes an expression for the list of classes or tags.
func (c *Config) printAnswer(names string) string {
	if len(c.Classes()) == 0 {
		return "print(features)"
	}
	return c.exported().Print(names)
}

func lines(parts ...string) string { return strings.Join(parts, "\n") }
