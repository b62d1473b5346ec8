package command

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"pupil/coordinator/plan"
	"pupil/coordinator/plan/lineage"
	"pupil/coordinator/run/local"
	"pupil/coordinator/studio"
	"pupil/internal/base/interrupt"
	"pupil/internal/base/system"
	"pupil/internal/base/version"
	"pupil/internal/cli/config"
	"pupil/internal/zoo/stock"
	"pupil/storage/location"
)

func studioCommand() *cobra.Command {
	var f studioFlags
	cmd := &cobra.Command{
		Use:   "studio [FOLDER]",
		Short: "Label images, train a student and export it, in the browser",
		Long: "Studio opens a web page where you label a few images, let a teacher label the rest, and then train, try out and\n" +
			"export a student. The labels are classes, or boxes around objects.\n\n" +
			"Everything is stored in FOLDER (default: Pupil in your home folder). Your images stay on this machine, and only\n" +
			"you can open the page. The teacher (88 MB) and the student's pretrained weights (22 MB) are downloaded once from\n" +
			"Hugging Face. The page asks before it downloads the image-text model (813 MB) or the detector (613 MB).\n\n" +
			"Press Ctrl-C to quit. Training in progress is saved, and resumes the next time.\n\n" +
			"With --cluster, training runs on a cluster instead. This requires a token that may submit jobs. The images are\n" +
			"uploaded through the coordinator, and deleted when training ends.",
		Example: "  pupil studio\n  pupil studio flowers\n" +
			"  pupil studio flowers --cluster",
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if args = f.folders(args, os.Args); len(args) > 1 {
				return config.Usagef("studio takes one folder, but got %d; quote a name that contains spaces", len(args))
			}
			if len(args) == 1 {
				return runStudio(cmd, args[0], f)
			}
			home, err := os.UserHomeDir()
			if err != nil {
				return config.Usagef("%w; name a folder", err)
			}
			return runStudio(cmd, filepath.Join(home, "Pupil"), f)
		},
	}
	cmd.Flags().BoolVar(&f.stay, "no-open", false, "print the page's address without opening a browser")
	cmd.Flags().StringVar(&f.storage, "cluster", "", "train on the cluster at --coordinator; a `STORAGE` after it is no longer needed, and is ignored")
	cmd.Flags().Lookup("cluster").NoOptDefVal = noStorage
	cmd.Flags().StringVar(&f.teacher, "teacher", "",
		"network that labels the images and teaches the student: a file, a folder, hf://OWNER/NAME, or none (default "+stock.DINOv2.Address()+")")
	cmd.Flags().StringVar(&f.reader, "reader", "", "image-text model for labelling and searching by text, or none (default "+stock.SigLIP.Address()+")")
	cmd.Flags().StringVar(&f.detector, "detector", "", "model that finds objects by their names, or none (default "+stock.OWLViT.Address()+")")
	cmd.Flags().StringVar(&f.start, "start-from", "", "initial weights of the students, or none (default: MobileNetV3)")
	f.client.addReach(cmd)
	return cmd
}

type studioFlags struct {
	stay    bool
	storage string
	client  clientFlags

	teacher, reader, detector, start string
}

// checkModels refuses a mistyped name now. Otherwise the page would report it only when it first needs that network.
func (f *studioFlags) checkModels(ctx context.Context) error {
	for _, model := range []struct{ flag, name string }{{"teacher", f.teacher}, {"reader", f.reader}, {"detector", f.detector}, {"start-from", f.start}} {
		if model.name == "" || model.name == plan.None {
			continue
		}
		if err := stock.Check(ctx, model.name); err != nil {
			return config.Usagef("--%s: %w", model.flag, err)
		}
	}
	return nil
}

// noStorage is the value of a bare --cluster.
const noStorage = "true"

// folders returns the arguments without the storage that --cluster once needed, which is the word that follows it on a command line.
func (f *studioFlags) folders(args, line []string) []string {
	i := slices.Index(line, "--cluster") + 1
	if f.storage != noStorage || i == 0 || i == len(line) || !slices.Contains(args, line[i]) {
		return args
	}
	f.storage = line[i]
	at := slices.Index(args, f.storage)
	return slices.Delete(slices.Clone(args), at, at+1)
}

// cluster is where the trainings run; nil: on this machine.
func (f *studioFlags) cluster(cmd *cobra.Command) (*studio.Cluster, error) {
	if f.storage == "" || f.storage == "false" {
		return nil, nil
	}
	if f.storage != noStorage {
		fmt.Fprintf(cmd.ErrOrStderr(), "note: %s is not used, because the images are uploaded through the coordinators; the studio's folder goes before --cluster\n",
			location.Redact(f.storage))
	}
	client, err := f.client.open()
	if err != nil {
		return nil, err
	}
	if _, err := client.Status(cmd.Context()); err != nil {
		return nil, classify(err)
	}
	if _, err := client.Storage(cmd.Context()); err != nil {
		return nil, config.Usage(err)
	}
	return &studio.Cluster{Client: client, Name: f.client.Addresses[0]}, nil
}

func runStudio(cmd *cobra.Command, folder string, f studioFlags) error {
	if err := f.checkModels(cmd.Context()); err != nil {
		return err
	}
	level := cmd.Flags().Lookup("log-level")
	if !level.Changed { // the page tells what a user wants to know
		if err := level.Value.Set("warn"); err != nil {
			return err
		}
	}
	logger, err := config.Logger(cmd)
	if err != nil {
		return config.Usage(err)
	}
	worker, err := local.WorkerBinary("")
	if err != nil {
		return err
	}
	there, err := f.cluster(cmd)
	if err != nil {
		return err
	}
	project, err := studio.OpenProject(folder)
	if err != nil {
		return config.Usage(err)
	}
	defer project.Close()
	s, err := studio.New(project, studio.Config{
		Version: version.String(), Worker: worker, Cluster: there, Logger: logger, Teacher: f.teacher, Reader: f.reader, Start: lineage.Start(f.start),
		Detector: f.detector,
	})
	if err != nil {
		return err
	}
	now, stop, _ := interrupt.Gently(cmd.Context()) // until the process ends
	ctx, end := context.WithCancel(now)
	go func() {
		<-stop
		end()
	}()
	out := cmd.OutOrStdout()
	err = s.Serve(ctx, func(a studio.Address) {
		fmt.Fprintf(out, "everything is stored in %s\nthe page: %s\npress Ctrl-C to quit\n", project.Folder, a.Page)
		if !f.stay {
			go func() {
				if err := system.Browse(a.Once); err != nil {
					fmt.Fprintln(cmd.ErrOrStderr(), "could not open a browser; open the address above")
				}
			}()
		}
	})
	fmt.Fprintln(out, "shutting down; training in progress is saved, and resumes the next time")
	s.Close(now)
	return err
}
