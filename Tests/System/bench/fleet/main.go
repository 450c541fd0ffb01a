// The load generator of `make bench-fleet`. It plays hosts, or a user who reads from the API.
//
// fleet.py sends one JSON command on each line of standard input, and gets the statistics as one line in response.
// Commands run in the background. The program ends with its input.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"log"
	"math/rand"
	"os"
	"path/filepath"
	"time"
)

var (
	pkiDirectory  = flag.String("pki", "", "the hub's directory with its CA and the administrator's certificate")
	keyDirectory  = flag.String("keys", "", "the directory with a file for each host's key and certificate")
	caBundle      = x509.NewCertPool()
	administrator tls.Certificate
)

type command struct {
	Verb string
	// Hubs has addresses in the form HOST:PORT.
	Hubs  []string
	Hosts []identity
}

func main() {
	flag.Parse()
	rand.Seed(time.Now().UnixNano())
	pki := func(name string) string { return filepath.Join(*pkiDirectory, name) }
	caBundle.AppendCertsFromPEM(must(os.ReadFile(pki("ca.pem"))))
	administrator = must(tls.LoadX509KeyPair(pki("admin.pem"), pki("admin.key")))
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var next command
		check(input.Decode(&next))
		go next.run()
		statistics.print()
	}
}

func (c command) run() {
	switch c.Verb {
	case "register":
		admin, anonymous := sharedClient(c.Hubs[0], administrator), sharedClient(c.Hubs[0])
		forEach(c.Hosts, func(id identity) { id.register(admin, anonymous) })
	case "play":
		forEach(c.Hosts, func(id identity) { startHost(id, c.Hubs) })
	case "read":
		readAsUser(sharedClient(c.Hubs[0], administrator), c.Hosts)
	case "report":
	default:
		log.Fatalf("unknown command %q", c.Verb)
	}
}

// forEach works on enough hosts at a time that the store makes their writes durable together.
func forEach(hosts []identity, work func(identity)) {
	slots := make(chan struct{}, 48)
	for _, id := range hosts {
		slots <- struct{}{}
		go func(id identity) {
			work(id)
			<-slots
		}(id)
	}
}

func randomPart(period time.Duration) time.Duration {
	return time.Duration(rand.Float64() * float64(period))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[Value any](value Value, err error) Value {
	check(err)
	return value
}
