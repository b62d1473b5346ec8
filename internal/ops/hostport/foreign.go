package hostport

import (
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// localDomains are those in which nobody on the internet can register a name.
var localDomains = []string{".localhost", ".local", ".internal", ".lan", ".home.arpa", ".svc"}

// Foreign reports whether a web page of another site may have sent a request: by its Origin, or by a Host that is a public name, which anybody can point at
// this machine (DNS rebinding). It is for servers that ask for no token. Some origins are not foreign, and neither are their hosts; "*" stands for all.
func Foreign(r *http.Request, origins []string) bool {
	if slices.Contains(origins, "*") {
		return false
	}
	if origin := r.Header.Get("Origin"); origin != "" && origin != "http://"+r.Host && origin != "https://"+r.Host && !slices.Contains(origins, origin) {
		return true
	}
	host := strings.ToLower((&url.URL{Host: r.Host}).Hostname())
	named := func(origin string) bool {
		u, err := url.Parse(origin)
		return err == nil && u.Hostname() == host
	}
	local := func(domain string) bool { return strings.HasSuffix(host, domain) }
	return strings.Contains(host, ".") && net.ParseIP(host) == nil && !slices.ContainsFunc(localDomains, local) && !slices.ContainsFunc(origins, named)
}
