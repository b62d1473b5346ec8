//go:build slow && !race

package plan

import (
	"flag"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/matters"
	"pupil/internal/job/wire"
	"pupil/internal/net/arch"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/stock"
	"pupil/storage/npy"
)

var update = flag.Bool("update", false, "rewrite the recordings in testdata")

// scenario is a job to plan. Its paths are in the folder of writeInputs.
type scenario struct {
	Config
	skills map[string]skill
	away   map[string]float64     // as in script
	where  func(*script, *Config) // nil: the scripted machine does all
	real   bool                   // the default student has its real architecture, and so the default recipe
}

// train makes a Config that of `coordinator train`. Otherwise it is that of `init`.
func train(minutes float64, c Config) Config {
	c.Minutes, c.Inclusive = minutes, true
	return c
}

func scenarios() map[string]scenario {
	var (
		classes  = Config{Pictures: "classes"}
		few      = Config{Pictures: "few", Unlabelled: "heap"}
		large    = Config{Pictures: "few", Unlabelled: "large"}
		words    = Config{Pictures: "heap", Task: "boxes", Classes: []string{"cat"}}
		faces    = Config{Pictures: "faces", Faces: true, Teacher: "face-model", FaceFinder: "finder.onnx"}
		slow     = map[string]skill{"dinov2": {1, 0.8, 0}, "siglip": {3, 0.88, 0.85}, "owlvit": {3, 0.9, 0}}
		cluster  = (*script).cluster
		atSite   = Config{Pictures: "classes", Sites: []string{"large"}}
		easy     = map[string]skill{"dinov2": {0.05, 1, 0}, "siglip": {0.15, 1, 1}}
		styled   = map[string]float64{"dinov2": 0.8, "siglip": 0.95, "": 0.6}
		hopeless = map[string]float64{"dinov2": 0.5, "siglip": 0.55, "": 0.5}
		merged   = map[string]float64{"dinov2": 0.99, "siglip": 0.95, "": 0.6}
	)
	finding := func(rival []int) func(*script, *Config) { // while DINOv2 finds only one class at the site
		return func(s *script, _ *Config) { s.found = map[string][]int{"dinov2": {200, 0}, "siglip": rival} }
	}
	withSite := wire.Packed{
		Census: &wire.Census{Train: 5050, HeldOut: 110, Classes: []int{25, 25}}, Sites: []wire.PackedSite{{Name: "large", Train: 5000, Unlabelled: 5000, HeldOut: 100}},
	}
	inBucket := func(report wire.Packed) func(*script, *Config) {
		return func(s *script, c *Config) { s.bucket(c, report) }
	}
	return map[string]scenario{
		"classes":                 {Config: train(10, classes)},
		"classes-weak-teachers":   {Config: train(10, classes), skills: map[string]skill{"": {0.005, 0.87, 0}}},
		"classes-poor-rival":      {Config: train(30, classes), skills: map[string]skill{"siglip": {0.15, 0.5, 0.1}}},
		"classes-slow-rival":      {Config: train(15, classes), skills: map[string]skill{"dinov2": {1, 0.72, 0}, "siglip": {3, 0.9, 0.8}}},
		"classes-hard":            {Config: train(10, classes), skills: map[string]skill{"dinov2": {1, 0.4, 0}, "siglip": {3, 0.9, 0.8}}},
		"classes-hard-and-short":  {Config: train(6, classes), skills: map[string]skill{"dinov2": {1, 0.4, 0}, "siglip": {3, 0.9, 0.8}}},
		"classes-easy":            {Config: train(30, Config{Pictures: "many"}), skills: map[string]skill{"dinov2": {0.05, 0.89, 0}}, where: func(s *script, _ *Config) { s.ample = 150 }},
		"classes-in-a-hurry":      {Config: train(0.3, classes)},
		"classes-slow-teacher":    {Config: train(1, Config{Pictures: "few"}), skills: slow},
		"classes-partly-seen":     {Config: train(1, Config{Pictures: "classes", Teacher: stock.DINOv2.Address()}), skills: slow},
		"classes-live-teacher":    {Config: Config{Pictures: "classes", Teacher: "resnet20", Start: None, Minutes: 5}},
		"classes-three-splits":    {Config: train(5, Config{Pictures: "splits", Teacher: None})},
		"classes-other-machines":  {Config: Config{Pictures: "classes", Minutes: 10, Workers: 4, Cores: 8}},
		"classes-from-a-file":     {Config: train(5, Config{Pictures: "few", Teacher: "few.npy"})},
		"classes-from-words":      {Config: train(5.25, Config{Pictures: "heap", Classes: []string{"cat", "dog", "other"}})},
		"best-slow-teacher":       {Config: train(1, Config{Pictures: "few", Best: "auto"}), skills: slow},
		"best-within-limits":      {Config: train(10, Config{Pictures: "classes", Best: "auto", MaxMegabytes: 100})},
		"best-from-words":         {Config: train(5, Config{Pictures: "heap", Classes: []string{"cat", "dog"}, Best: "auto"})},
		"few-labels":              {Config: train(10, few)},
		"few-labels-poor-rival":   {Config: train(3, large), skills: map[string]skill{"siglip": {0.15, 0.7, 0.3}}},
		"few-labels-large-heap":   {Config: train(3, large)},
		"few-labels-slow-teacher": {Config: train(6, large), skills: slow},
		"few-labels-own-test":     {Config: train(2, Config{Pictures: "splits", Unlabelled: "large", Teacher: stock.SigLIP.Address()})},
		"faces-default-teacher":   {Config: train(5, Config{Pictures: "faces", Faces: true, FaceFinder: "finder.onnx"})},
		"site":                    {Config: train(10, atSite), skills: easy, away: styled},
		"site-swallowed-class":    {Config: train(10, atSite), skills: easy, away: merged, where: finding([]int{100, 100})},
		"site-absent-class":       {Config: train(10, atSite), skills: easy, away: merged, where: finding([]int{198, 2})},
		"site-in-a-hurry":         {Config: train(3, Config{Pictures: "ample", Sites: []string{"heap"}, Teacher: stock.SigLIP.Address()}), skills: map[string]skill{"siglip": {0.2, 1, 1}}, away: styled},
		"site-hopeless":           {Config: train(10, atSite), skills: easy, away: hopeless},
		"site-cluster":            {Config: train(10, atSite), skills: easy, away: styled, where: cluster},
		"site-bucket":             {Config: train(10, atSite), skills: easy, away: styled, where: inBucket(withSite)},
		"site-bucket-hopeless":    {Config: train(10, atSite), skills: easy, away: hopeless, where: inBucket(withSite)},
		"site-update":             {Config: train(0, Config{Sites: []string{"large"}, Update: &Update{From: "old/trained"}}), skills: easy, away: styled},
		"site-boxes":              {Config: train(10, Config{Pictures: "boxes", Sites: []string{"heap"}})},
		"unlabelled-weak-teacher": {Config: train(10, Config{Pictures: "ample", Unlabelled: "heap"}), skills: map[string]skill{"": {0.005, 0.87, 0}, "siglip": {0.15, 0.8, 0}}},
		"unlabelled-incoherent":   {Config: train(10, Config{Pictures: "ample", Unlabelled: "heap"}), away: hopeless},
		"cluster-busy":            {Config: train(5, few), where: (*script).busyCluster},
		"extractor":               {Config: train(5, Config{Pictures: "heap"})},
		"tags":                    {Config: train(5, Config{Pictures: "heap", Labels: "tags.csv", Task: "tags"})},
		"number":                  {Config: train(5, Config{Pictures: "heap", Labels: "number.csv", Task: "number", Unlabelled: "few"})},
		"masks":                   {Config: train(10, Config{Pictures: "old/masks/test", Unlabelled: "heap"}), skills: map[string]skill{"dinov2": {4, 0.5, 0}}},
		"boxes-idle-teacher":      {Config: train(5, Config{Pictures: "boxes", Teacher: stock.DINOv2.Address()}), skills: map[string]skill{"dinov2": {2, 0, 0}}},
		"boxes-shallow-student":   {Config: train(5, Config{Pictures: "boxes", Start: "resnet20"})},
		"boxes-detector":          {Config: train(10, Config{Pictures: "boxes", Unlabelled: "heap"})},
		"boxes-blind-detector":    {Config: Config{Pictures: "boxes", Unlabelled: "heap", Minutes: 10}, skills: map[string]skill{"owlvit": {0.4, 0.3, 0}}},
		"boxes-from-words":        {Config: train(3, words), skills: slow},
		"faces":                   {Config: train(5, faces)},
		"shrink-faces":            {Config: train(5, Config{Pictures: "faces", Faces: true, Teacher: "wide-model", FaceFinder: "finder.onnx"}), where: cluster},
		"shrink-classifier":       {Config: train(5, Config{Pictures: "few", Unlabelled: "heap", Teacher: "old/trained/student", Shrink: 0.8})},
		"own-classifier":          {Config: train(5, Config{Pictures: "heap", Teacher: "old/trained/student"})},
		"start-from-onnx":         {Config: train(5, Config{Pictures: "classes", Start: "wide-model", Teacher: None})},
		"integer":                 {Config: train(5, Config{Pictures: "classes", Teacher: None, Integer: true})},
		"chip":                    {Config: train(5, Config{Pictures: "classes", Flash: 500_000})},
		"chip-boxes":              {Config: train(5, Config{Pictures: "boxes", Flash: 500_000, RAM: 256_000})},
		"update":                  {Config: train(0, Config{Pictures: "old/more", Update: &Update{From: "old/trained"}})},
		"update-new-teacher":      {Config: train(5, Config{Pictures: "old/more", Teacher: stock.DINOv2.Address(), Update: &Update{From: "old/trained"}})},
		"update-three-splits":     {Config: train(0, Config{Pictures: "splits", Update: &Update{From: "old/trained"}})},
		"update-boxes":            {Config: train(0, Config{Pictures: "boxes", Assume: "intended", Update: &Update{From: "old/boxes/run"}})},
		"cluster":                 {Config: train(5, few), where: cluster},
		"cluster-init":            {Config: Config{Pictures: "classes", Minutes: 10}, where: (*script).timedCluster},
		"cluster-boxes":           {Config: train(3, words), where: cluster, skills: slow},
		"cluster-faces":           {Config: train(5, faces), where: cluster},
		"real-student":            {Config: train(1, Config{Pictures: "classes", Start: "mobilenet"})},
		"matters":                 {Config: train(10, Config{Pictures: "classes", Matters: matters.Orientation, Set: []string{"views.student.hue=0", "epochs=7"}})},
		"default-student":         {Config: train(10, Config{Pictures: "photos"}), real: true},
		"default-student-cluster": {Config: train(15, Config{Pictures: "photos", Network: 1e9}), real: true, where: func(s *script, c *Config) {
			s.bucket(c, wire.Packed{Census: &wire.Census{Train: 1000, HeldOut: 200, Classes: []int{500, 500}}})
			c.Workers, c.Joined = 8, 8 // whose pauses are long enough for views.interval
		}},
		"real-student-cluster": {
			Config: train(3, Config{Pictures: "classes", Start: "mobilenet"}),
			where: func(s *script, c *Config) {
				s.bucket(c, wire.Packed{Census: &wire.Census{Train: 3000, HeldOut: 500, Classes: []int{1500, 1500}}})
			},
		},
		"bucket-three-splits": {Config: train(20, classes), where: inBucket(wire.Packed{
			Split: "test", Validation: 300, Notes: []string{"the workers' note"}, Census: &wire.Census{Train: 9000, HeldOut: 500, Classes: []int{4000, 5000}},
		})},
		"bucket-large-heap": {Config: train(10, Config{Pictures: "mixed"}), where: inBucket(wire.Packed{Census: &wire.Census{Train: 100_000, Classes: []int{6, 6}}})},
	}
}

// TestPlans compares what planning says, does and writes with the recordings in testdata.
func TestPlans(t *testing.T) {
	recordings, root := must(filepath.Abs("testdata")), writeInputs(t)
	publishStock(t)
	cacheDetector(t)
	t.Chdir(root)
	for name, c := range scenarios() {
		t.Run(name, func(t *testing.T) {
			if c.real {
				publish(t, publishStock(t, stock.LargeStudent), stock.LargeStudent, "mobilenet")
			}
			s := &script{t: t, skills: c.skills, away: c.away, cache: map[string]bool{}}
			if c.Folder = filepath.Join("jobs", name); c.where != nil {
				c.where(s, &c.Config)
			}
			made, err := s.plan(c.Config)
			if err != nil {
				t.Fatalf("%v\n%s", err, &s.log)
			}
			got := fmt.Sprintf("%s\n%s\n%s\n\n%s", &s.log, testfile.Marshal(t, made), must(fs.Glob(os.DirFS(c.Folder), "*")), testfile.Read(t, made.Job))
			got = regexp.MustCompile(`[0-9a-f]{40,}`).ReplaceAllString(strings.ReplaceAll(got, root, ""), "HASH")
			got = regexp.MustCompile(`\d+\.\d{7,}`).ReplaceAllStringFunc(got, func(n string) string { return fmt.Sprintf("%.4g", must(strconv.ParseFloat(n, 64))) })
			got = regexp.MustCompile(`cut to \d+%`).ReplaceAllString(got, "cut to SHARE") // which may depend on the processor
			file := filepath.Join(recordings, name+".txt")
			if *update {
				testfile.Write(t, file, []byte(got))
			} else if got != string(testfile.Read(t, file)) {
				t.Errorf("the plan has changed; run the test with -update, and read the difference in git:\n%s", got)
			}
		})
	}
}

// writeInputs returns a folder with all that the scenarios name. Its images are noise, in a format whose bytes depend on no encoder.
func writeInputs(t *testing.T) string {
	root := t.TempDir()
	write := func(name string, data []byte) { testfile.Write(t, filepath.Join(root, name), data) }
	folders := map[string]int{
		"classes/cat": 25, "classes/dog": 25, "few/cat": 6, "few/dog": 6, "heap": 60, "large": 700, "boxes/images": 6,
		"photos/cat": 25, "photos/dog": 25, "ample/cat": 350, "ample/dog": 350,
		"mixed/cat": 6, "mixed/dog": 6, "mixed/unlabelled": 30,
		"splits/train/cat": 6, "splits/train/dog": 6, "splits/val/cat": 3, "splits/val/dog": 3, "splits/test/cat": 2, "splits/test/dog": 2,
	}
	for class := range 32 {
		folders[fmt.Sprint("many/", class)] = 8
	}
	for folder, count := range folders {
		r := random.New(random.PurposeTest, uint64(crc32.ChecksumIEEE([]byte(folder))))
		side := 16
		if strings.HasPrefix(folder, "photos") {
			side = 224
		}
		for i := range count {
			data := fmt.Appendf(nil, "P5 %d %[1]d 255\n", side)
			for range side * side {
				data = append(data, byte(r.IntN(256)))
			}
			write(fmt.Sprintf("%s/%d.pgm", folder, i), data)
		}
	}
	tags, numbers := []byte("file,label\n"), []byte("file,label\n")
	for i := range 60 {
		tags, numbers = fmt.Appendf(tags, "%d.pgm,%s\n", i, []string{"sea", "sea;sun", "tree"}[i%3]), fmt.Appendf(numbers, "%d.pgm,%d\n", i, i*7%50)
	}
	features, names := npy.Encode(12, 2), ""
	for i := range 12 {
		features, names = npy.Append(features, []float32{float32(i), 1}), names+fmt.Sprintf("few/%s/%d.pgm\n", []string{"cat", "dog"}[i/6], i%6)
		write(fmt.Sprintf("boxes/labels/%d.txt", i%6), []byte("0 0.5 0.5 0.6 0.6\n"))
		write(fmt.Sprintf("faces/%d.png", i), testface.PNG(t, testface.Draw(96, 96, testface.Face{Person: i, X: 8, Y: 16, Cell: 8})))
	}
	for name, data := range map[string][]byte{
		"tags.csv": tags, "number.csv": numbers, "few.npy": features, "few.names.txt": []byte(names), "boxes/classes.txt": []byte("cat\n"),
		"finder.onnx": testfile.Read(t, testface.Finder(t)),
	} {
		write(name, data)
	}
	writeStudent(t, filepath.Join(root, "resnet20"), "resnet20", 32)
	writeNetwork(t, filepath.Join(root, "mobilenet"), arch.Config{Architecture: "mobilenet_v3_large", Width: 1, Outputs: 1000, Size: 224, Channels: 3})
	testfile.Copy(t, filepath.Join(root, "face-model"), testface.Model(t, true))
	testfile.Copy(t, filepath.Join(root, "wide-model"), testface.WideModel(t))
	for _, folder := range []string{"trained", "more", "masks", "boxes"} {
		testfile.Copy(t, filepath.Join(root, "old", folder), "../../internal/tools/testcluster/testdata/released/5ac5353/more/"+folder)
	}
	return root
}
