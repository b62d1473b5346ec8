package command

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/base/version"
	"pupil/internal/cli/config"
	"pupil/internal/learn/face"
	"pupil/internal/model"
	"pupil/worker/serve"
	"pupil/worker/serve/modelserver"
)

// followEvery is how often a server looks whether its files have changed.
var followEvery = 2 * time.Second

// service holds the flags of serve.
type service struct {
	words   wording
	options modelserver.Options
}

func serveCommand() *cobra.Command {
	s := &service{options: modelserver.Options{Config: serve.DefaultConfig()}}
	cmd := &cobra.Command{
		Use:   "serve STUDENT",
		Short: "Serve a student or teacher over HTTP: features, classes and identities",
		Long: "Serve provides POST /v1/predict, /v1/classify, /v1/features and /v1/identify. Send images as the body, as a form or\n" +
			"in JSON. Concurrent requests are batched. The page at / lets you try the model by dropping an image on it.\n" +
			"/healthz, /readyz and /metrics are for monitoring, and /openapi.json describes the API.\n\n" +
			"The classifier, gallery, certificate and tokens file are reloaded when they change. If STUDENT is a name of\n" +
			"`pupil ship`, the server switches to each model that is shipped. Ctrl-C finishes the requests in progress and\n" +
			"exits. With --log-level debug, each request is logged with its X-Request-ID.\n\n" +
			"Transformers and students for masks or boxes have different defaults: --batch 1, --timeout 1m, and one thread per\n" +
			"core, up to --max-images. Those students answer only /v1/predict, with a mask as a PNG in base64. A face network\n" +
			"has the same defaults, and answers for each face of a photograph; /v1/predict takes the largest.\n\n" +
			"A cascade's teacher has a queue and --threads of its own, so sure images never wait for it. If it has no room for\n" +
			"an unsure image, or no time within --timeout, the student answers; answered_by says which of the two did.\n\n" +
			"A detector also answers DeepStack's requests, at /v1/vision/detection. With --label-studio, the server is a backend\n" +
			"for Label Studio, at /label-studio. See docs/integrations.md for both.\n\n" +
			"An address that other machines can reach needs --tokens-file, or else --insecure.",
		Example: "  pupil serve runs/one/student\n" +
			"  pupil serve runs/one/student --gallery people.gallery --listen 0.0.0.0:8443 \\\n" +
			"    --tls-cert cert.pem --tls-key key.pem --tokens-file tokens.txt\n" +
			"  pupil serve runs/one/best --keep-unsure unsure/\n" +
			"  pupil serve " + face.SFace + " --gallery people.gallery\n" +
			"  curl --data-binary @cat.jpg -H 'Content-Type: image/jpeg' http://127.0.0.1:8088/v1/predict",
		Args: config.Args(1, "a student's folder"),
		RunE: func(cmd *cobra.Command, args []string) error { return s.run(cmd, args[0]) },
	}
	f, c := cmd.Flags(), &s.options.Config
	f.StringVar(&s.options.Listen, "listen", "127.0.0.1:8088", "address to listen on, host:port")
	f.StringVar(&s.options.Head, "head", "", "classifier to include: file or URL of a head, own, or none (default: the one that pupil predict uses)")
	s.words.flags(cmd)
	sizeFlag(cmd)
	f.StringVar(&s.options.Gallery, "gallery", "", "file or URL of a gallery, for /v1/identify")
	faceFlags(cmd, &s.options.Faces)
	f.StringVar(&s.options.Certificate, "tls-cert", "", "PEM certificate chain, for HTTPS")
	f.StringVar(&s.options.Key, "tls-key", "", "PEM private key of the certificate")
	f.StringVar(&s.options.TokensFile, "tokens-file", "", "file of bearer tokens, one per line; every request must present one of them")
	f.BoolVar(&s.options.Insecure, "insecure", false, "listen beyond this machine without tokens, so that anyone who can reach it may ask")
	f.StringSliceVar(&c.Origins, "origins", nil, "origins allowed to make cross-origin requests, e.g. http://localhost:3000, or * for all")
	f.StringVar(&c.LabelStudio, "label-studio", "", "URL of a Label Studio to predict for; images are fetched only from it and from --label-studio-images")
	f.StringSliceVar(&c.LabelStudioImages, "label-studio-images", nil, "other URLs below which its images lie, such as that of a bucket with pre-signed URLs; they get no token")
	f.StringVar(&c.LabelStudioToken, "label-studio-token", "", "access token of a user there; prefer PUPIL_LABEL_STUDIO_TOKEN, since other users can see flags")
	f.BoolVar(&c.Private, "private", false, "listen on a Unix socket that only this user can reach, for the Python package")
	f.Lookup("private").Hidden = true
	f.IntVar(&c.Threads, "threads", c.Threads, "number of batches to compute in parallel")
	f.IntVar(&c.Batch, "batch", c.Batch, "maximum images per batch")
	f.BoolVar(&s.options.Int8, "int8", false, int8Help)
	f.DurationVar(&c.Delay, "delay", c.Delay, "how long an image waits for others to fill its batch")
	f.IntVar(&c.Requests, "max-requests", c.Requests, "maximum concurrent requests; further ones get status 429")
	f.IntVar(&c.Images, "max-images", c.Images, "maximum images per request")
	f.Int64Var(&c.MaxBody, "max-bytes", c.MaxBody, "maximum bytes per request")
	f.IntVar(&c.Pixels, "max-pixels", c.Pixels, "maximum pixels per image")
	f.DurationVar(&c.Timeout, "timeout", c.Timeout, "time limit for a pause in an upload, and for the response; a whole upload may take 30 times as long")
	priorFlag(f, &s.options.Prior)
	recallFlag(f, &s.options.MinRecall)
	teacherShareFlag(f)
	f.IntVar(&c.TeacherQueue, "teacher-queue", c.TeacherQueue, "maximum images that wait for a cascade's teacher; the student answers for further ones")
	keepFlags(f)
	f.DurationVar(&c.Drain, "drain", c.Drain, "time allowed for requests in progress at shutdown")
	return cmd
}

func (s *service) run(cmd *cobra.Command, from string) error {
	logger, err := config.Logger(cmd)
	if err != nil {
		return config.Usage(err)
	}
	if err := s.words.check(cmd, s.options.Head); err != nil {
		return err
	}
	o, changed := s.options, cmd.Flags().Changed
	o.Config.Logger, o.Config.Version, o.Words, o.ReloadEvery = logger, version.String(), s.words.Words, followEvery
	o.Chosen.Threads, o.Chosen.Batch, o.Chosen.Timeout = changed("threads"), changed("batch"), changed("timeout")
	o.Faces.Wanted = given(cmd, "faces", cmd.Flags().GetBool)
	o.TeacherShare, o.Keeping = given(cmd, "teacher-share", cmd.Flags().GetFloat64), keeping(cmd)
	o.Name, o.Chosen.TeacherQueue = from, changed("teacher-queue")
	o.Open = func(place string) (*model.Model, error) {
		m, err := openStudent(cmd, place)
		if err == nil {
			m.Int8 = s.options.Int8
		}
		return m, err
	}
	server, err := modelserver.New(console(cmd), o)
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if o.Config.Private { // its parent reads only one stream
		out = cmd.ErrOrStderr()
	}
	return server.Run(cmd.Context(), func(url string) { fmt.Fprintf(out, "serving %s on %s\n", from, url) })
}
