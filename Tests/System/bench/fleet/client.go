package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

const (
	registrationPath = "/registration/v1alpha1/"
	requestTimeout   = 30 * time.Second
)

type document = map[string]any

// A client sends requests to one hub over one HTTP/2 connection.
type client struct {
	hub       string
	transport *http.Transport
}

// A statusError is a response other than 2xx.
type statusError struct {
	code int
	text string
}

func (e statusError) Error() string { return e.text }

func hasStatus(err error, code int) bool {
	var status statusError
	return errors.As(err, &status) && status.code == code
}

// tlsConfiguration has no session cache, so every handshake is a full one.
func tlsConfiguration(certificates ...tls.Certificate) *tls.Config {
	return &tls.Config{RootCAs: caBundle, ServerName: "127.0.0.1", Certificates: certificates, NextProtos: []string{"h2"}}
}

// sharedClient returns a client that connects whenever it has to.
func sharedClient(hub string, certificates ...tls.Certificate) client {
	return client{hub, &http.Transport{
		TLSClientConfig: tlsConfiguration(certificates...), ForceAttemptHTTP2: true, MaxConnsPerHost: 1,
	}}
}

// request returns a request with the agent's headers.
func (c client) request(method, path string, body document) *http.Request {
	// An empty value keeps Go from sending its own.
	header := http.Header{"User-Agent": {""}}
	if strings.HasPrefix(path, "/api") {
		header = http.Header{"User-Agent": {"corbel-agent"}, "Accept": {"application/json"}}
	}
	var content []byte
	if body != nil {
		content = must(json.Marshal(body))
		header.Set("Content-Type", "application/json")
	}
	if method == "PATCH" {
		header.Set("Content-Type", "application/merge-patch+json")
	}
	request := must(http.NewRequest(method, "https://"+c.hub+path, bytes.NewReader(content)))
	request.Header = header
	return request
}

// open returns the body of a successful response.
func (c client) open(request *http.Request) (io.ReadCloser, error) {
	if !strings.HasSuffix(request.URL.Path, "/heartbeat") {
		statistics.add("requests", 1)
	}
	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode < 300 {
		return response.Body, nil
	}
	defer response.Body.Close()
	var status struct{ Message string }
	// Not every response has a Status.
	_ = json.NewDecoder(response.Body).Decode(&status)
	text := fmt.Sprintf("%s %s: %d %.200s", request.Method, request.URL.Path, response.StatusCode, status.Message)
	return nil, statusError{response.StatusCode, text}
}

// send decodes the response into result, unless that is nil.
func (c client) send(request *http.Request, result any) error {
	limited, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	body, err := c.open(request.WithContext(limited))
	if err != nil {
		return err
	}
	defer body.Close()
	content, err := io.ReadAll(body)
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(content, result)
}

func (c client) call(method, path string, body document, result any) error {
	return c.send(c.request(method, path, body), result)
}
