# Run `make help` for a list of targets.

GO       ?= go
BIN      := bin
VERSION  := $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
LDFLAGS  := -s -w -X pupil/internal/base/version.version=$(VERSION)
# Tools and test dependencies are kept here, outside the tree.
CACHE    ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/pupil
TOOLS    := $(CACHE)/tools
GOFUMPT     := $(TOOLS)/gofumpt-v0.12.0
STATICCHECK := $(TOOLS)/staticcheck-v0.8.2
ACTIONLINT  := $(TOOLS)/actionlint-v1.7.12
CYCLONEDX   := $(TOOLS)/cyclonedx-gomod-v1.10.0
BENCHSTAT   := $(TOOLS)/benchstat-v0.0.0-20260929162123-406019bb8b68
# The report of the soak test.
SOAK     ?= $(BIN)/soak.json
# The programs that make e2e-k8s runs, at the versions in its go.mod. The API server must report its version to Helm.
KUBEVERSION := -X k8s.io/component-base/version.gitVersion=v1.37.4 -X k8s.io/component-base/version.gitMajor=1 -X k8s.io/component-base/version.gitMinor=37
KUBERNETES  := $(CACHE)/kubernetes-v1.37.4-$(shell cksum deploy/check/cluster/go.sum | cut -d ' ' -f 1)

# onnxruntime, a peer in tests and benchmarks, would otherwise send telemetry.
export ORT_DISABLE_TELEMETRY := 1
# Compilers and linters are faster with more memory.
ROOMY := GOGC=400
# Other people's packages compile a third faster without inlining. Builds that share none of them with the programs use this.
QUICK := -gcflags='all=-l -dwarf=false' -gcflags=std= -gcflags=pupil/...=
# examine lints the module in the current folder, with some build flags. Each further module is linted by the suite that compiles it anyway.
examine = $(GO) mod tidy -diff && $(ROOMY) $(GO) vet $(1) ./... && $(ROOMY) $(GO) fix -diff $(1) ./...

.PHONY: help
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-17s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: build
build: ## build pupil, coordinator and worker into bin/
	GO='$(GO)' $(ROOMY) deploy/programs $(BIN) -ldflags '$(LDFLAGS)'

.PHONY: demo
demo: build ## train a student on the example images with two workers
	$(BIN)/pupil run deploy/examples/demo.yaml --workers 2

.PHONY: demo-cluster
demo-cluster: build ## train on three coordinators, three workers and MinIO, kill the leader and a worker, and compare the weights
	@$(GO) run ./internal/tools/democluster $(BIN)/coordinator

# Programs and tests are compiled with Go's default flags, so they share their packages with each other and with a plain go test.
# TEST is go test, and SUITE runs the tests that a build tag adds.
TEST  := '$(CURDIR)/.ci/test'
SUITE := '$(CURDIR)/.ci/suite'

# The tiers: make test, the checks of .ci/run, and the further suites of make test-all. The last ones need hours or large installations.
CHECKS     := test lint race test-slow test-integration test-python test-journeys
SUITES     := test-sweeps test-layouts test-media test-cluster test-training test-guides test-browser test-exports test-hub test-metrics test-packaging \
	test-callers test-noasm test-neon test-races chart upgrades partitions
ON_REQUEST := test-arm64 test-torch test-runtimes e2e-k8s e2e-slurm
.PHONY: $(CHECKS) $(SUITES) $(ON_REQUEST) check test-changed test-all reached suites

test: ## run every package's quick tests, and a job on two workers that survives a kill
	@$(TEST) ./...

check: ## run what must pass before a change lands, as .ci/run does
	@.ci/steps $(CHECKS)

# The commit that a change starts from.
BASE ?= origin/main

test-changed: ## run the further suites that your change reaches; after a stop or a failure, it continues (BASE=COMMIT, if not origin/main)
	@suites=$$(.ci/reached '$(BASE)' $(SUITES)) && echo "Suites still to run:" $${suites:-none} && { test -z "$$suites" || .ci/steps $$suites; }

reached: ## list those suites
	@.ci/reached '$(BASE)' $(SUITES)

suites: ## list all further suites
	@printf '%s\n' $(SUITES)

test-all: ## run those checks and all the suites from here to partitions
	@.ci/steps $(CHECKS) $(SUITES)

test-slow: ## run the packages' tests that take seconds each
	@$(SUITE) slow

test-integration: ## test the releases' files, kills and resumes, a leader's death, real S3 and each task (installs MinIO and versitygw)
	@$(SUITE) integration

test-python: ## lint the Python package, and test its installed wheel and DeepStack's client (installs Python, pytest, mypy and ruff)
	@$(SUITE) python

test-journeys: ## do what users do, with the default networks, and check the scores (installs Chromium and ONNX Runtime; downloads 1 GB of models)
	@$(SUITE) journeys

test-sweeps: ## try all the shapes, networks and seeds of which make test takes a sample
	@$(TEST) -tags sweeps,slow $$(git grep -l '"pupil/internal/tools/testsweep"' -- '*_test.go' | sed 's|\(.*\)/.*|./\1|' | sort -u)

test-layouts: ## give the commands each layout of images and labels, and oversized inputs
	@$(SUITE) layouts

test-media: ## test video, HEIC and photos' keywords (installs ffmpeg, libheif and ExifTool)
	@$(SUITE) media

test-cluster: ## test clusters of real processes: faults, invitations, TLS, uploads and buckets
	@$(SUITE) cluster

test-training: ## train each kind of job with the real programs
	@$(SUITE) training

test-guides: ## run the commands of the manual (installs ffmpeg, ExifTool and versitygw; downloads the default models)
	@{ command -v curl && command -v openssl; } >/dev/null || .ci/apt curl openssl
	@$(SUITE) guides

test-browser: ## test the studio, the dashboard and exported pages (installs Chromium; downloads the default models)
	@$(SUITE) browser

test-exports: ## run exported files in ONNX Runtime, LiteRT, OpenCV and TFLite Micro (installs them)
	@$(SUITE) exports

test-hub: ## compare real Hugging Face models with their libraries' outputs (downloads them)
	@$(SUITE) hub

test-metrics: ## scrape a cluster, and check the alert rules and the Grafana dashboard against it
	rm -rf $(BIN)/scrapes && mkdir -p $(BIN)/scrapes
	@PUPIL_SCRAPES='$(CURDIR)/$(BIN)/scrapes' $(SUITE) metrics
	cd deploy/prometheus/_check && $(call examine,$(QUICK)) && $(ROOMY) $(GO) run $(QUICK) . ../pupil-alerts.yaml ../../grafana/pupil.json ../../../$(BIN)/scrapes

test-packaging: build ## publish a release to a stand-in for GitHub, and install the programs in each way (installs gh and uv)
	@$(SUITE) packaging

test-callers: ## run the notebook, supervision and Label Studio with the wheel (installs them; downloads the default models)
	@$(SUITE) callers

test-noasm: ## test the plain Go kernels, without any assembly
	@$(TEST) -tags noasm,sweeps,slow ./internal/kernel/... ./internal/net/...

test-neon: ## compare the bits of the arm64 kernels with amd64's (installs QEMU)
	.ci/twins

RACE := { command -v gcc >/dev/null || .ci/apt gcc libc6-dev; } && CGO_ENABLED=1 $(TEST) -race $(QUICK)
# These packages have only one goroutine.
SEQUENTIAL := machine|audit|authority|cluster|recipe|shrink|shrinker|sorter|view|archive|location|safetensors|npy|plain|table|verdict|preflight
concurrent  = $$($(GO) list $(1) | grep -Ev '/($(SEQUENTIAL))$$')
CORE       := ./allreduce/... ./coordinator/control ./coordinator/peer ./coordinator/raftlog ./worker/agent ./worker/feed ./worker/train

race: ## test the ring, Raft, leases and the training loop under the race detector (installs gcc)
	@$(RACE) -tags slow $(call concurrent,$(CORE))

# The detector does not see assembly.
test-races: ## test all concurrent packages under the race detector
	@$(RACE) -tags slow,integration,media $(call concurrent,$(CORE) ./coordinator/... ./storage/... ./loss/... ./worker/serve \
		./internal/model/... ./internal/evaluate ./internal/data/source ./internal/data/dataset ./internal/data/images)
	@$(RACE) -tags noasm,sweeps -run 'Share|Divide' ./internal/kernel

chart: ## test the Helm chart, container images, compose file and systemd units
	@command -v systemd-analyze >/dev/null || .ci/apt systemd
	cd deploy/check && $(call examine,$(QUICK) -tags k8s) && $(TEST) -count=1 $(QUICK) ./...
	cd deploy/images && $(call examine) && $(TEST) -count=1 ./...

upgrades: ## test the upgrade of a cluster from the last release to this tree (needs a full clone)
	@$(SUITE) upgrades

partitions: ## test network partitions, and the cluster guide on separate hosts (needs root; installs iproute2 and nftables)
	@test "$$(id -u)" != 0 || .ci/apt iproute2 nftables
	@unshare --net true || { echo "make partitions needs network namespaces: run it as root, and in a container with --privileged"; exit 1; }
	@$(SUITE) partitions

# How long each fuzzer runs.
FUZZTIME ?= 30s

.PHONY: fuzz
fuzz: ## run each fuzzer for 30 s (FUZZTIME=5m for longer)
	@git grep -n '^func Fuzz' -- '*_test.go' | sed 's/^\(.*\)\/[^/]*:func \(Fuzz[A-Za-z0-9]*\).*/\1 \2/' | while read -r package name; do \
		echo "$$package $$name"; $(GO) test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) "./$$package" || exit 1; done

# The linters see the files of every suite.
TAGS = profile,given,$(shell sed -n 's/.*[$$](SUITE) \([a-z0-9]*\).*/\1/p' Makefile | paste -sd , -)

lint: $(GOFUMPT) $(STATICCHECK) $(ACTIONLINT) ## check formatting, static analysis, generated files, licences and other platforms
	@found=$$(git ls-files '*.go' | xargs $(GOFUMPT) -l); test -z "$$found" || { echo "not formatted: $$found; run make format"; exit 1; }
	.ci/scripts
	$(ACTIONLINT)
	$(ROOMY) $(GO) vet -tags $(TAGS) ./...
	@$(ROOMY) $(GO) fix -diff -tags $(TAGS) ./... || { echo "go fix has newer ways to write this; run make format"; exit 1; }
	$(ROOMY) $(STATICCHECK) -tags $(TAGS) ./...
	GOARCH=arm64 $(ROOMY) $(GO) vet ./internal/kernel/...
	$(GO) mod tidy -diff
	cd internal/kernel/_gen && $(call examine) && $(ROOMY) $(STATICCHECK) ./...
	$(ROOMY) .ci/generated
	$(GO) run ./internal/tools/licences --check
	@$(SUITE) platforms

test-arm64: ## compare arm64 with amd64 under QEMU, from kernels to clusters, and examine the NEON code with LLVM (installs both)
	@.ci/apt llvm-19
	$(GO) run ./internal/tools/neon
	.ci/twins -tags sweeps
	@$(SUITE) emulated -v

.PHONY: format
format: $(GOFUMPT) ## apply go fix, and format the Go files
	$(GO) fix -tags $(TAGS) ./...
	git ls-files '*.go' | xargs $(GOFUMPT) -w

.PHONY: stores
stores: ## install MinIO and versitygw for the tests
	$(GO) run ./internal/tools/teststore/build

e2e-k8s: $(KUBERNETES)/whole ## test installing, upgrading and rolling back the chart on a real Kubernetes API server, and its train Job
	cd deploy/check/cluster && $(call examine,-trimpath) && \
		PUPIL_KUBERNETES=$(KUBERNETES) $(TEST) -trimpath -count=1 ./...
	cd deploy/check && $(SUITE) k8s $(QUICK)

e2e-slurm: ## test the sbatch script on two Slurm nodes (needs root; installs Slurm)
	@.ci/apt slurmctld slurmd slurm-client munge iproute2 procps
	@$(SUITE) slurm -v

.PHONY: screenshots
screenshots: ## retake the screenshots in docs/monitoring.md (installs Chromium)
	SHOTS=$(CURDIR)/docs $(GO) test -count=1 -timeout 20m -tags browser -run 'Dash$$' -v ./internal/tools/testcluster

PREFIX ?= /usr/local
.PHONY: install
install: build ## install the programs, example, manual and completions into PREFIX (/usr/local)
	deploy/install $(BIN) '$(PREFIX)'

.PHONY: dist
dist: ## build archives, Debian packages, a Homebrew formula and container images into dist/ (ARCH=amd64 or windows-amd64 for one platform, without images)
	deploy/make-dist dist '$(VERSION)' $(ARCH)

DIST := dist
.PHONY: wheel
wheel: ## build the Python package with the programs inside into dist/ (GOOS and GOARCH choose another platform)
	"$$(.ci/pinned python)/bin/pip" wheel --quiet --no-deps --no-build-isolation --wheel-dir '$(DIST)' ./deploy/python

.PHONY: release assets publish
release: ## prepare a release (VERSION=v1.2.3): update the changelog and tag the commit; pushing the tag publishes it
	deploy/make-release '$(VERSION)'

assets: sbom ## build all files of a release into dist/: those of dist and sbom, the wheels, the sdist and their checksums
	deploy/make-assets '$(DIST)' '$(VERSION)' $(ARCH)

publish: ## attach those files to the GitHub release of the tag VERSION (needs gh)
	deploy/publish '$(DIST)' '$(VERSION)'

.PHONY: dist-check
dist-check: ## check that dist is reproducible (needs a clean tree)
	.ci/dist '$(VERSION)'

.PHONY: sbom
sbom: $(CYCLONEDX) ## write CycloneDX bills of materials into dist/
	mkdir -p '$(DIST)'
	for program in coordinator worker; do \
		$(CYCLONEDX) app -json -licenses -std -noserial -notimestamp -main ./$$program -output '$(DIST)'/$$program.cdx.json . || exit 1; \
	done

.PHONY: licences
licences: ## regenerate docs/licences.md
	$(GO) run ./internal/tools/licences

SOAKS   := soak-faults soak-compressed soak-grey soak-stored soak-protocols
FASHION := $(BIN)/coordinator chaos deploy/examples/fashion.yaml --coordinators 3 --fit-steps --set dataset.test= --set checkpoint.every=100 --set collapse.used_classes=0
.PHONY: soak $(SOAKS)
soak: $(SOAKS) ## train through 300 random faults (ARGS='--random SEED'), then test all ring schedules

# Some faults may find no process to hit, so slightly more than 200 are scheduled. Four workers share Muon's work, even while one is away.
soak-faults: build
	$(FASHION) --workers 4 --count 203 --every 10s --set optimizer.name=muon --set gradient_bits=12 --report $(SOAK) $(ARGS)

soak-compressed: build
	$(FASHION) --workers 3 --count 50 --every 10s --set gradient_rank=4 $(ARGS)

soak-grey: build
	$(FASHION) --workers 4 --count 40 --every 15s --faults block,throttle,flap,starve $(ARGS)

soak-stored: build
	$(BIN)/coordinator chaos deploy/examples/demo.yaml --count 12 --every 5s --faults kill --evaluate --set lanes=4 --set wide_statistics=true \
		--set teacher.once=true --set teacher.head.fit=true --set views.stored=true --set views.repeat=6 --set views.interval=3 --set teacher.patches=16 \
		--set 'loss=[{name: kl}, {name: cosine, features: map}, {name: contrastive, weight: 0.1}]' $(ARGS)

soak-protocols:
	PUPIL_SOAK=1 $(GO) test -run Schedules ./allreduce/internal/machine

# Which of Go's benchmarks run, as for go test -bench.
BENCH ?= .
BENCHMARK := $(GO) test -run '^$$' -timeout 0
MEASURE   := $(GO) run ./internal/tools/bench

.PHONY: bench
bench: ## compare training steps with PyTorch's (installs PyTorch)
	@$(MAKE) --no-print-directory bench-torch ARGS="--limit 20s --only 'step|160.mobilenet'"

.PHONY: bench-kernels
bench-kernels: $(BENCHSTAT) ## compare the assembly kernels with plain Go (BENCH='Conv/3x3' selects some)
	mkdir -p $(BIN) && rm -f $(BIN)/plain.txt $(BIN)/assembly.txt
	for round in 1 2 3 4 5 6; do \
		PUPIL_KERNEL=generic $(BENCHMARK) -bench '$(BENCH)' -benchtime 20ms ./internal/kernel ./internal/net/nn ./worker/optim ./loss >>$(BIN)/plain.txt || exit 1; \
		PUPIL_KERNEL=auto $(BENCHMARK) -bench '$(BENCH)' -benchtime 20ms ./internal/kernel ./internal/net/nn ./worker/optim ./loss >>$(BIN)/assembly.txt || exit 1; done
	$(BENCHSTAT) $(BIN)/plain.txt $(BIN)/assembly.txt

.PHONY: bench-storage
bench-storage: $(BENCHSTAT) ## measure import, streaming and checkpoints on S3 (installs MinIO)
	mkdir -p $(BIN) && $(BENCHMARK) -bench '$(BENCH)' -benchtime 3x -count 6 ./storage ./worker/train >$(BIN)/storage.txt
	$(BENCHSTAT) -col /by $(BIN)/storage.txt

test-torch: ## check that converted PyTorch networks give the same outputs (installs PyTorch)
	@$(SUITE) torch -v

test-runtimes: ## run exported files in LiteRT, MediaPipe, ONNX Runtime and OpenCV (installs them)
	@.ci/apt libgl1 libglib2.0-0 libegl1 libgles2
	@$(SUITE) runtimes -v

.PHONY: onnx-exports
onnx-exports: ## export the tests' ONNX files again with PyTorch, optimum and tf2onnx (installs them)
	"$$(.ci/pinned exporters)/bin/python" internal/zoo/trained/testdata/exporters.py internal/zoo/trained/testdata/exporters.tar.gz

.PHONY: bench-onnx
bench-onnx: ## compare networks from ONNX files with ONNX Runtime (installs it and PyTorch; ARGS='--models FOLDER,timm:NAME')
	$(MEASURE) onnx $(ARGS)

.PHONY: bench-torch
bench-torch: ## compare all training steps with PyTorch's (installs it; ARGS='--only REGEXP')
	$(MEASURE) step $(ARGS)

.PHONY: ground
ground: build ## try the default in many situations against simpler ways, and rewrite the tables (SETS=FOLDER; ARGS=heads, short, long, speeds or times; resumable)
	$(MEASURE) ground --sets '$(SETS)' $(ARGS)
	$(GO) test ./internal/tools/bench -run Pages -update

.PHONY: bench-result
bench-result: build ## measure a row of docs/results.md again, and rewrite the tables (ARGS='--dataset NAME --machine NAME --test FOLDER -- IMAGES')
	$(MEASURE) result $(ARGS)
	$(GO) test ./internal/tools/bench -run Pages -update

.PHONY: bench-race
bench-race: build ## compare the time to accuracy with a PyTorch fine-tune (installs it; ARGS='FOLDER...', each with train and test)
	$(MEASURE) race $(ARGS)

.PHONY: bench-ring
bench-ring: ## compare the all-reduce with gloo (needs root; installs PyTorch; ARGS='--only REGEXP')
	@.ci/apt iproute2
	$(MEASURE) ring $(ARGS)

.PHONY: bench-student
bench-student: ## compare inference with OpenVINO, onnxruntime and PyTorch, and load-test worker serve (installs them; ARGS='--rounds 3')
	$(MEASURE) student $(ARGS)

.PHONY: bench-answers
bench-answers: build ## time predict, serve, Python and Go from a file to its answer, beside OpenVINO (installs it; ARGS='--models A,B --images X,Y')
	$(MEASURE) answers $(ARGS)

.PHONY: bench-teacher
bench-teacher: ## compare DINOv2 and SigLIP with PyTorch, onnxruntime and OpenVINO (downloads them; ARGS='--models FOLDER')
	$(MEASURE) teacher $(ARGS)

.PHONY: bench-cores
bench-cores: ## CPU time and serial share of a job's steps, by number of workers and threads (JOB=FILE; ARGS='--runs 1x1,2x1')
	$(GO) build -tags profile -o $(BIN)/profile/ ./coordinator ./worker
	$(MEASURE) cores $(ARGS) '$(JOB)'

.PHONY: bench-trace
bench-trace: build ## where a step's time goes, on one machine and on eight emulated ones (needs root; JOB=FILE; ARGS='--machines 1,2')
	@.ci/apt iproute2
	$(GO) build -tags profile -o $(BIN)/profile/ ./worker
	$(MEASURE) trace $(ARGS) '$(JOB)'

.PHONY: bench-whole-job
bench-whole-job: build ## time coordinator train on one machine and on emulated clusters (needs root; ARGS='--test FOLDER -- IMAGES')
	@.ci/apt iproute2
	$(MEASURE) whole-job $(ARGS)

.PHONY: bench-heap
bench-heap: build ## take 100,000 and a million images from a bucket to a student (needs 20 GB of disk; installs versitygw)
	$(MEASURE) heap $(or $(IMAGES),100000 1000000) $(ARGS)

.PHONY: data
data: build ## repack the example's subset of Fashion-MNIST
	deploy/examples/make-data

.PHONY: teacher
teacher: build ## retrain the example's teacher (about 7 minutes on 2 cores)
	deploy/examples/make-teacher

SWEEP := internal/tools/sweep/fashion.yaml
DATA  := $(if $(IMAGES),,$(CACHE)/fashion-mnist)
.PHONY: sweep
sweep: build $(DATA) ## train with each setting in SWEEP=FILE, optionally on IMAGES=FOLDER with TEACHER=MODEL (takes hours; resumable)
	$(MEASURE) sweep $(SWEEP) $(if $(IMAGES),--images '$(IMAGES)',--data $(DATA)) --teacher '$(TEACHER)' --folder $(CACHE)/sweep $(ARGS)

$(CACHE)/fashion-mnist: | build
	deploy/examples/make-data full $@.part
	mv $@.part $@

$(KUBERNETES)/whole:
	mkdir -p $(KUBERNETES)
	cd deploy/check/cluster && nice $(GO) build -trimpath -ldflags '-s -w $(KUBEVERSION)' -o $(KUBERNETES)/ tool
	touch $@

$(GOFUMPT):
	mkdir -p $(TOOLS) && GOBIN=$(TOOLS) $(ROOMY) $(GO) install mvdan.cc/gofumpt@v0.12.0 && mv $(TOOLS)/gofumpt $@

$(STATICCHECK):
	mkdir -p $(TOOLS) && GOBIN=$(TOOLS) $(ROOMY) $(GO) install honnef.co/go/tools/cmd/staticcheck@v0.8.2 && mv $(TOOLS)/staticcheck $@

$(ACTIONLINT):
	mkdir -p $(TOOLS) && GOBIN=$(TOOLS) $(ROOMY) $(GO) install github.com/rhysd/actionlint/cmd/actionlint@v1.7.12 && mv $(TOOLS)/actionlint $@

$(CYCLONEDX):
	mkdir -p $(TOOLS) && GOBIN=$(TOOLS) $(ROOMY) $(GO) install github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0 && mv $(TOOLS)/cyclonedx-gomod $@

$(BENCHSTAT):
	mkdir -p $(TOOLS) && GOBIN=$(TOOLS) $(ROOMY) $(GO) install golang.org/x/perf/cmd/benchstat@v0.0.0-20260929162123-406019bb8b68 && mv $(TOOLS)/benchstat $@
