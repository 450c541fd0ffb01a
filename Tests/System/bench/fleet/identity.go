package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// An identity describes a host to play.
type identity struct {
	Project, Name string
	// Address is what the host reports. Source is the loopback address from which it connects.
	Address, Source string
	// Cluster is empty for an unclaimed host.
	Cluster  string
	IsLeader bool
}

// path returns the path of a collection or an object of Corbel's API group in the host's project.
func (id identity) path(parts ...string) string {
	return "/apis/corbel.dev/v1alpha1/namespaces/" + id.Project + "/" + strings.Join(parts, "/")
}

// file has the host's key, followed by its certificate once it has one.
func (id identity) file() string { return filepath.Join(*keyDirectory, id.Name+".pem") }

// register gets the host a certificate. It continues where an interrupted run has stopped.
func (id identity) register(admin, anonymous client) {
	defer statistics.add("registered", 1)
	saved, err := os.ReadFile(id.file())
	if err != nil || len(saved) == 0 {
		key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
		saved = pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: must(x509.MarshalECPrivateKey(key))})
		check(os.WriteFile(id.file(), saved, 0o600))
	}
	block, certificate := pem.Decode(saved)
	if len(certificate) > 0 {
		return
	}
	key := must(x509.ParseECPrivateKey(block.Bytes))
	for statistics.failed(id.approve(admin, key)) || statistics.failed(id.certify(anonymous, key)) {
		time.Sleep(randomPart(time.Second))
	}
}

// approve creates an EdgeHost for the key. A token would be slower: the hub counts its uses one at a time, and its
// hosts share one budget for writes.
func (id identity) approve(admin client, key *ecdsa.PrivateKey) error {
	digest := sha256.Sum256(must(x509.MarshalPKIXPublicKey(key.Public())))
	err := admin.call("POST", id.path("edgehosts"), document{
		"apiVersion": "corbel.dev/v1alpha1", "kind": "EdgeHost", "metadata": document{"name": id.Name},
		"spec": document{"approved": true, "signingRequestDigest": fmt.Sprintf("%x", digest)},
	}, nil)
	if hasStatus(err, http.StatusConflict) {
		return nil
	}
	return err
}

func (id identity) certify(anonymous client, key *ecdsa.PrivateKey) error {
	template := x509.CertificateRequest{Subject: pkix.Name{CommonName: id.Name}}
	request := must(x509.CreateCertificateRequest(rand.Reader, &template, key))
	var response struct{ Certificate string }
	err := anonymous.call("POST", registrationPath+"hosts", document{
		"name": id.Name, "namespace": id.Project, "address": id.Address,
		"signingRequest": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: request})),
	}, &response)
	if err != nil {
		return err
	}
	file := must(os.OpenFile(id.file(), os.O_APPEND|os.O_WRONLY, 0))
	must(file.WriteString(response.Certificate))
	return file.Close()
}
