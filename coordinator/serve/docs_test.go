package serve_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/dash"
	"pupil/coordinator/deadline"
	"pupil/coordinator/serve"
	"pupil/internal/tools/testfile"
	"pupil/storage/served"
)

var update = flag.Bool("update", false, "regenerate the tables of docs/api.md")

// routeDocs describes each route for docs/api.md. An empty description leaves the route out of the page.
var routeDocs = map[string]string{
	"/": "", "GET /{$}": "", "GET /dash/": "", // the dashboard's files, and the fallback

	"GET /healthz":                        "200 while the process runs",
	"GET /readyz":                         "200 if it is a member, knows a leader and has caught up",
	"GET /metrics":                        "[Prometheus metrics](monitoring.md#prometheus)",
	"GET /v1/status":                      "Status; `sizes=true` adds what each run occupies",
	"GET /v1/watch":                       "a stream of Status, one per change",
	"GET /v1/events":                      "a stream of Event; takes `after=SEQUENCE` and `follow=true`",
	"GET /v1/stream":                      "server-sent `status`, `events` and, with `run=NAME`, `series`",
	"GET /v1/runs":                        "a list of Run, without the short runs of leases; takes `sizes=true`",
	"POST /v1/runs":                       "Submission → Run",
	"GET /v1/runs/{run}":                  "Detail",
	"DELETE /v1/runs/{run}":               "Deletion; takes `dry_run=true`, and with it `after=RUN` for each run to count as deleted",
	"DELETE /v1/unused":                   "Deletion of the files that belong to no run; takes `dry_run=true`",
	"GET /v1/runs/{run}/logs":             "a stream of LogRecord; takes `worker=ID` and `follow=true`",
	"POST /v1/runs/{run}/priority":        "`priority` → Run",
	"POST /v1/runs/{run}/cancel":          "Reason → Run",
	"GET /v1/runs/{run}/series":           "training curves",
	"GET /v1/runs/{run}/timeline":         "where the time went",
	"GET /v1/runs/{run}/checkpoints":      "a list of Checkpoint",
	"GET /v1/runs/{run}/audit":            "the output of `audit --json`",
	"GET /v1/runs/{run}/views.png":        "sample views",
	"POST /v1/leases/{lease}":             "Lease → nothing; holds a client's uploads, and those marked `true` go with the lease",
	"GET /v1/leases/{lease}":              "an empty stream, which keeps the lease alive for 25 seconds",
	"DELETE /v1/leases/{lease}":           "nothing, once its short runs and temporary uploads are deleted",
	"GET /v1/members":                     "a list of Member",
	"POST /v1/members":                    "Member → the new list",
	"DELETE /v1/members/{id}":             "the new list",
	"POST /v1/members/join":               "a coordinator's invitation, as `secret`, a `nonce`, `id` and `address` → the cluster's secrets, settings and members",
	"GET /v1/self":                        "this coordinator's addresses and storage, for the others",
	"GET /v1/coordinators":                "their public `addresses`; waits up to 25 seconds for a change from `known`",
	"POST /v1/storage/move":               "Move → a stream of Move",
	"GET /v1/tokens":                      "a list of Token",
	"POST /v1/tokens":                     "Token → Token with its `secret`",
	"DELETE /v1/tokens/{name}":            "the new list",
	"POST /v1/invitations":                "Invitation → Invitation with its text; listed and removed as a token",
	"POST /v1/join":                       "an invitation's `secret`, a `name`, a `nonce` and a worker's `csr` → `token`, `ca` and a worker's `certificate`",
	"POST /v1/certificates":               "`csr` → `ca` and a client `certificate`",
	"GET /v1/diagnosis":                   "this coordinator's state, for `diagnose`",
	"GET /v1/workers/{worker}/process":    "a worker's state, for `diagnose`",
	"GET /v1/broker":                      "broker credentials for `worker=ID&session=NAME`",
	"GET /v1/storage":                     "Storage",
	"GET /v1/files":                       "the storage's `key`, `size` and `modified` for each file; takes `prefix`",
	"GET /v1/files/{key...}":              "a file; takes `offset` and `length`, or `sha256=true` for only its SHA-256 (of a range with `from` and `count`)",
	"PUT /v1/files/{key...}":              "a file, with `Content-Digest: sha-256=:BASE64:`; `If-None-Match: *` replaces nothing",
	"DELETE /v1/files/{key...}":           "nothing",
	"GET /v1/runs/{run}/results":          "the same list, of the run's student and summary",
	"GET /v1/runs/{run}/results/{key...}": "one of these files",
}

// TestAPIPage generates the routes and fields of docs/api.md, and fails if the page is stale.
func TestAPIPage(t *testing.T) {
	const page, command = "../../docs/api.md", "go test ./coordinator/serve -run APIPage -update"
	roles := serve.Routes()
	patterns := slices.Sorted(maps.Keys(roles))
	if described := slices.Sorted(maps.Keys(routeDocs)); !slices.Equal(described, patterns) {
		t.Fatalf("routeDocs describes\n%q\nbut the routes are\n%q", described, patterns)
	}
	path := func(pattern string) string { return pattern[strings.Index(pattern, "/"):] }
	slices.SortStableFunc(patterns, func(a, b string) int { return strings.Compare(path(a), path(b)) })
	var routes, fields strings.Builder
	routes.WriteString("| route | role | body → response |\n| --- | --- | --- |\n")
	for _, p := range patterns {
		if routeDocs[p] != "" {
			fmt.Fprintf(&routes, "| `%s` | %s | %s |\n", p, cmp.Or(roles[p], "none"), routeDocs[p])
		}
	}
	for _, v := range []any{
		api.Submission{},
		api.Deadline{},
		deadline.Plan{},
		api.Reason{},
		api.Lease{},
		api.Status{},
		api.Run{},
		api.Detail{},
		api.Worker{},
		api.SlowNetwork{},
		api.Event{},
		dash.Checkpoint{},
		api.Member{},
		api.Token{},
		served.Storage{},
		api.Move{},
		api.Invitation{},
		api.Deletion{},
		api.Removed{},
		api.LogRecord{},
	} {
		object := reflect.TypeOf(v)
		fmt.Fprintf(&fields, "- **%s:** %s\n", object.Name(), strings.Join(jsonFields(object), ", "))
	}
	testfile.Generated(t, page, "routes", routes.String(), *update, command)
	testfile.Generated(t, page, "fields", fields.String(), *update, command)
}

// jsonFields lists the JSON names of a struct's fields, in Markdown.
func jsonFields(object reflect.Type) (names []string) {
	for f := range object.Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); f.Anonymous {
			names = append(names, "the fields of "+f.Name)
		} else {
			names = append(names, "`"+name+"`")
		}
	}
	return names
}
