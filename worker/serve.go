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

	"pupil/internal/base/version"
	"pupil/internal/charset"
	"pupil/internal/cli/config"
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
		Short: "Serve a student or teacher over HTTP: features, classes and identities",
		Long: "Serve provides POST /v1/predict, /v1/classify, /v1/features and /v1/identify. Send images as the body, as a form or\n" +
			"in JSON. Concurrent requests are batched. The page at / lets you try the model by dropping an image on it.\n" +
			"/healthz, /readyz and /metrics are for monitoring, and /openapi.json describes the API.\n\n" +
			"The classifier, gallery, certificate and tokens file are reloaded when they change. Ctrl-C finishes the requests\n" +
			"in progress and exits. With --log-level debug, each request is logged with its X-Request-ID.\n\n" +
			"Transformers and students for masks or boxes have different defaults: --batch 1, --timeout 1m, and one thread per\n" +
			"core, up to --max-images. Those students answer only /v1/predict, with a mask as a PNG in base64.\n\n" +
			"Unless you set tokens, anyone who can reach the address can send requests. Prefer --tokens-file for them.",
		Example: "  worker serve runs/one/student\n" +
			"  worker serve runs/one/student --gallery people.gallery --listen 0.0.0.0:8443 \\\n" +
			"    --tls-cert cert.pem --tls-key key.pem --tokens-file tokens.txt\n" +
			"  curl --data-binary @cat.jpg -H 'Content-Type: image/jpeg' http://127.0.0.1:8088/v1/predict",
		Args: config.Args(1, "a student's folder"),
		RunE: func(cmd *cobra.Command, args []string) error { return s.run(cmd, args[0]) },
	}
	f, c := cmd.Flags(), &s.config
	f.StringVar(&s.listen, "listen", "127.0.0.1:8088", "address to listen on, host:port")
	f.StringVar(&s.head, "head", "", "classifier to include: file or URL of a head, own, or none (default: the one that worker predict uses)")
	s.words.flags(cmd)
	sizeFlag(cmd)
	f.StringVar(&s.gallery, "gallery", "", "file or URL of a gallery, for /v1/identify")
	f.StringVar(&s.certificate, "tls-cert", "", "PEM certificate chain, for HTTPS")
	f.StringVar(&s.key, "tls-key", "", "PEM private key of the certificate")
	f.StringVar(&s.tokensFile, "tokens-file", "", "file of bearer tokens, one per line; every request must present one of them")
	f.StringSliceVar(&c.Origins, "origins", nil, "origins allowed to make cross-origin requests, e.g. http://localhost:3000, or * for all")
	f.IntVar(&c.Threads, "threads", c.Threads, "number of batches to compute in parallel")
	f.IntVar(&c.Batch, "batch", c.Batch, "maximum images per batch")
	f.BoolVar(&s.int8, "int8", false, int8Help)
	f.DurationVar(&c.Delay, "delay", c.Delay, "how long an image waits for others to fill its batch")
	f.IntVar(&c.Requests, "max-requests", c.Requests, "maximum concurrent requests; further ones get status 429")
	f.IntVar(&c.Images, "max-images", c.Images, "maximum images per request")
	f.Int64Var(&c.MaxBody, "max-bytes", c.MaxBody, "maximum bytes per request")
	f.IntVar(&c.Pixels, "max-pixels", c.Pixels, "maximum pixels per image")
	f.DurationVar(&c.Timeout, "timeout", c.Timeout, "time limit for a pause in an upload, and for the response; a whole upload may take 30 times as long")
	f.DurationVar(&c.Drain, "drain", c.Drain, "time allowed for requests in progress at shutdown")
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
	if err := onlyForFeatures(cmd, m, "head", "classes", "gallery"); err != nil {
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

// suit changes the defaults for a transformer, and for masks and boxes. These take long for an image and gain little from batches, so images are
// spread over all cores.
func (s *service) suit(cmd *cobra.Command, m *student.Model) {
	if m.Config.Transformer.Depth == 0 && !m.Dense() {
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
		return nil, fmt.Errorf("%s contains no token; add one per line, such as the output of openssl rand -hex 32", name)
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
