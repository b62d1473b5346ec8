package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/charset"
	"pupil/internal/config"
	"pupil/internal/version"
	"pupil/worker/student"
	"pupil/worker/student/gallery"
	"pupil/worker/student/serve"
)

// service is what the command was asked.
type service struct {
	words                        wording
	config                       serve.Config
	listen, head, gallery        string
	int8                         bool
	certificate, key, tokensFile string

	server  *serve.Server
	pair    atomic.Pointer[tls.Certificate]
	present struct {
		classifier *student.Classifier // nil: none
		gallery    *gallery.Gallery    // nil: none
	}
}

func serveCommand() *cobra.Command {
	s := &service{config: serve.DefaultConfig()}
	cmd := &cobra.Command{
		Use:   "serve STUDENT",
		Short: "Answer HTTP requests with a student or teacher: features, classes, identities",
		Long: "Serve answers POST /v1/features, /v1/classify and /v1/identify for images that are sent as a body, a form or\n" +
			"JSON, and has a page on / on which one drops an image. Requests that come at the same time share batches.\n" +
			"/healthz, /readyz and /metrics are for operators, /openapi.json describes all. Ctrl-C answers what has begun,\n" +
			"and ends. Another classifier, gallery, certificate or file of tokens in the place of the first is taken up without a\n" +
			"restart. With --log-level debug each request is logged, with the id that X-Request-ID gives.\n\n" +
			"A transformer has other defaults: --batch 1, --timeout 1m, and a thread for each core, up to --max-images.\n\n" +
			"Who can reach the address can ask, unless there are tokens; they are best given in a file.",
		Example: "  worker serve runs/one/student\n" +
			"  worker serve runs/one/student --gallery people.gallery --listen 0.0.0.0:8443 \\\n" +
			"    --tls-cert cert.pem --tls-key key.pem --tokens-file tokens.txt\n" +
			"  curl --data-binary @cat.jpg -H 'Content-Type: image/jpeg' http://127.0.0.1:8088/v1/classify",
		Args: config.Args(1, "a student's folder"),
		RunE: func(cmd *cobra.Command, args []string) error { return s.run(cmd, args[0]) },
	}
	f, c := cmd.Flags(), &s.config
	f.StringVar(&s.listen, "listen", "127.0.0.1:8088", "address and port")
	f.StringVar(&s.head, "head", "", "classifier: file or URL of a head, own, or none (default: as worker classify takes one)")
	s.words.flags(cmd)
	sizeFlag(cmd)
	f.StringVar(&s.gallery, "gallery", "", "file or URL of a gallery, for /v1/identify")
	f.StringVar(&s.certificate, "tls-cert", "", "file with the certificate's chain (PEM), for HTTPS")
	f.StringVar(&s.key, "tls-key", "", "file with the certificate's key (PEM)")
	f.StringVar(&s.tokensFile, "tokens-file", "", "file with bearer tokens, one a line, of which a request must have one")
	f.StringSliceVar(&c.Origins, "origins", nil, "pages of other origins that may ask, as http://localhost:3000; * for all")
	f.IntVar(&c.Threads, "threads", c.Threads, "batches that are computed at the same time")
	f.IntVar(&c.Batch, "batch", c.Batch, "images of a batch at most")
	f.BoolVar(&s.int8, "int8", false, int8Help)
	f.DurationVar(&c.Delay, "delay", c.Delay, "how long an image waits for others to share its batch")
	f.IntVar(&c.Requests, "max-requests", c.Requests, "requests at a time; more are refused with 429")
	f.IntVar(&c.Images, "max-images", c.Images, "images of a request")
	f.Int64Var(&c.MaxBody, "max-bytes", c.MaxBody, "bytes of a request")
	f.IntVar(&c.Pixels, "max-pixels", c.Pixels, "pixels of an image")
	f.DurationVar(&c.Timeout, "timeout", c.Timeout, "how long a request may pause while it arrives (it may take 30 times as long in all), and how long its answer may take")
	f.DurationVar(&c.Drain, "drain", c.Drain, "time for what has begun when the server ends")
	return cmd
}

func (s *service) run(cmd *cobra.Command, from string) error {
	logger, err := config.Logger(cmd)
	if err != nil {
		return config.Usage(err)
	}
	s.config.Logger, s.config.Version = logger, version.String()
	if s.config.Tokens, err = readTokens(s.tokensFile); err != nil {
		return config.Usage(err)
	}
	if err := s.config.Validate(); err != nil {
		return config.Usage(err)
	}
	secure, err := s.tls()
	if err != nil {
		return config.Usage(err)
	}
	if err := s.words.check(cmd, s.head); err != nil {
		return err
	}
	m, err := openStudent(cmd, from)
	if err != nil {
		return err
	}
	m.Int8 = s.int8
	s.suit(cmd, m)
	changes, err := s.changes(cmd, m)
	if err != nil {
		return err
	}
	if err := s.load(cmd, m); err != nil {
		return err
	}
	if s.server, err = serve.New(m, s.present.classifier, s.present.gallery, s.config); err != nil {
		return err
	}
	l, err := net.Listen("tcp", s.listen)
	if err != nil {
		return config.Usage(err)
	}
	scheme := "http"
	if secure != nil {
		l, scheme = tls.NewListener(l, secure), "https"
	}
	fmt.Fprintf(cmd.OutOrStdout(), "serving %s on %s://%s\n", from, scheme, l.Addr())
	ctx, end := context.WithCancel(cmd.Context())
	var watching sync.WaitGroup
	watching.Go(func() { s.follow(ctx, changes) })
	defer watching.Wait()
	defer end()
	return s.server.Run(cmd.Context(), l)
}

// suit changes the defaults for a transformer. It takes a good part of a second for an image and gains little from batches, so a request's images are
// spread over all cores.
func (s *service) suit(cmd *cobra.Command, m *student.Model) {
	if m.Config.Transformer.Depth == 0 {
		return
	}
	given := cmd.Flags().Changed
	if !given("threads") {
		s.config.Threads = min(runtime.GOMAXPROCS(0), s.config.Images)
	}
	if !given("batch") {
		s.config.Batch = 1
	}
	if !given("timeout") {
		s.config.Timeout = time.Minute
	}
}

// load reads classifier and gallery.
func (s *service) load(cmd *cobra.Command, m *student.Model) (err error) {
	if s.present.classifier, err = s.classifier(cmd, m); err != nil {
		return err
	}
	s.present.gallery, err = s.openGallery(cmd, m)
	return err
}

// readTokens reads a file of tokens; "" is none.
func readTokens(name string) ([]string, error) {
	if name == "" {
		return nil, nil
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	tokens := strings.Fields(string(charset.Unmark(data)))
	if len(tokens) == 0 {
		return nil, fmt.Errorf("%s has no token; write one a line, as openssl rand -hex 32 makes them", name)
	}
	return tokens, nil
}

func (s *service) tls() (*tls.Config, error) {
	if s.certificate == "" && s.key == "" {
		return nil, nil
	}
	if err := s.readCertificate(); err != nil {
		return nil, err
	}
	current := func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.pair.Load(), nil }
	return &tls.Config{GetCertificate: current, MinVersion: tls.VersionTLS12}, nil
}

func (s *service) readCertificate() error {
	pair, err := tls.LoadX509KeyPair(s.certificate, s.key)
	if err != nil {
		return fmt.Errorf("--tls-cert and --tls-key: %w", err)
	}
	s.pair.Store(&pair)
	return nil
}

// classifier is nil where there is none.
func (s *service) classifier(cmd *cobra.Command, m *student.Model) (*student.Classifier, error) {
	if s.head == noHead {
		return nil, nil
	}
	if s.words.Classes != nil {
		return s.words.classifier(cmd, m, s.config.Threads)
	}
	c, err := openClassifier(cmd, m, s.head)
	if errors.Is(err, student.ErrNoClassifier) && s.head == "" {
		return nil, nil
	}
	return c, err
}

// openGallery is nil where there is none.
func (s *service) openGallery(cmd *cobra.Command, m *student.Model) (*gallery.Gallery, error) {
	if s.gallery == "" {
		return nil, nil
	}
	b, key, err := openObject(cmd, s.gallery)
	if err != nil {
		return nil, err
	}
	g, err := loadGallery(cmd, b, key, m)
	if err != nil {
		return nil, err
	}
	return g, config.Usage(g.Ready())
}
