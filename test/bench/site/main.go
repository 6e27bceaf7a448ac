// The target of test/bench/site.ts and held-rate.ts. It serves HTTP/1.1 on a free port of 127.0.0.1, without net/http,
// which would cost more per request than the clients that it measures. With -http2, it serves both versions with net/http.
//
//	GET  /          two bytes
//	GET  /page      100 KB of HTML with 3,500 elements, compressed if the client accepts gzip
//	POST /login     a token, as JSON
//	GET  /orders    20 orders, as 4 KB of JSON; needs the token
//	GET  /archive   1,000 orders, as 200 KB of JSON
//	GET  /soap      100 orders, as 20 KB of XML
//	GET  /events    five server-sent events; only with -http2
//
// It prints its URL, then the time of the first request, then its counts for each line of input. It ends with its input.
// After the line "arrivals", the counts also say when each request for the path of -timed arrived.
package main

import (
	"bufio"
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"flag"
	"math/big"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

var (
	authority = flag.String("authority", "", "serve HTTPS, and write the certificate of its authority to this file")
	fullOnly  = flag.Bool("full-handshakes", false, "resume no TLS session")
	useHTTP2  = flag.Bool("http2", false, "serve HTTP/2 too, by ALPN or in cleartext")
	delay     = flag.Duration("delay", 0, "the response time")
	timed     = flag.String("timed", "", "record when the requests for this path arrive; not with -http2")
	instances = flag.Int64("instances", 0, "name one of this many instances in X-Served-By; not with -http2")
	stallAt   = flag.Duration("stall-at", 0, "hold back all responses for a second, this long after the first request")
)

const bucketWidth = 50 * time.Microsecond

var (
	requests, connections, resumed atomic.Int64
	keyExchange                    atomic.Value
	responseTimes                  [10 * time.Second / bucketWidth]atomic.Int64
	firstRequest                   = sync.OnceValue(func() time.Time {
		now := time.Now()
		say(now.UnixMilli())
		return now
	})
)

var arrivals struct {
	sync.Mutex
	ms []float32
}

func main() {
	flag.Parse()
	listener, scheme := must(net.Listen("tcp", "127.0.0.1:0")), "http://"
	if *authority != "" {
		config := &tls.Config{Certificates: []tls.Certificate{issueCertificate()}, SessionTicketsDisabled: *fullOnly}
		config.VerifyConnection = func(state tls.ConnectionState) error {
			keyExchange.Store(state.CurveID.String())
			return nil
		}
		if *useHTTP2 {
			config.NextProtos = []string{"h2", "http/1.1"}
		}
		listener, scheme = tls.NewListener(listener, config), "https://"
	}
	go func() {
		if *useHTTP2 {
			must(0, serveHTTP2(listener))
		}
		for {
			go serve(must(listener.Accept()))
		}
	}()
	say(scheme + listener.Addr().String())
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		counts := map[string]any{
			"requests": requests.Load(), "connections": connections.Load(), "resumed": resumed.Load(),
			"p50": quantileMs(0.5), "p99": quantileMs(0.99), "keyExchange": keyExchange.Load(),
		}
		if input.Text() == "arrivals" {
			arrivals.Lock()
			counts["arrivalsMs"] = arrivals.ms
			arrivals.Unlock()
		}
		say(counts)
	}
}

func serve(connection net.Conn) {
	defer connection.Close()
	connections.Add(1)
	if secure, ok := connection.(*tls.Conn); ok && secure.Handshake() == nil && secure.ConnectionState().DidResume {
		resumed.Add(1)
	}
	reader := bufio.NewReader(connection)
	for {
		response, err := readRequest(reader)
		if err != nil {
			return
		}
		countAndWait()
		if *instances > 0 {
			header := "\r\nX-Served-By: shop-7d9f8b6c5d-x2v" + strconv.FormatInt(requests.Load()%*instances, 10) + "\r\n"
			response = bytes.Replace(response, []byte("\r\n"), []byte(header), 1)
		}
		if _, err := connection.Write(response); err != nil {
			return
		}
	}
}

// countAndWait counts a request, and returns when its response is due.
func countAndWait() {
	first, arrived := firstRequest(), time.Now()
	requests.Add(1)
	time.Sleep(*delay)
	if stalled := time.Since(first) - *stallAt; *stallAt > 0 && stalled >= 0 {
		time.Sleep(time.Second - stalled)
	}
	responseTimes[min(int(time.Since(arrived)/bucketWidth), len(responseTimes)-1)].Add(1)
}

// readRequest reads one request and returns the response to it.
func readRequest(reader *bufio.Reader) ([]byte, error) {
	line, err := reader.ReadSlice('\n')
	_, target, _ := bytes.Cut(line, []byte(" "))
	path, _, _ := bytes.Cut(target, []byte(" "))
	if err == nil && string(path) == *timed {
		arrivals.Lock()
		arrivals.ms = append(arrivals.ms, float32(time.Since(firstRequest()).Seconds()*1000))
		arrivals.Unlock()
	}
	route, bodyBytes := routes[string(path)], 0
	response := route.response
	for err == nil && len(line) > 2 {
		line, err = reader.ReadSlice('\n')
		name, value, _ := bytes.Cut(line, []byte(":"))
		if bytes.EqualFold(name, []byte("content-length")) {
			bodyBytes, _ = strconv.Atoi(string(bytes.TrimSpace(value)))
		} else if route.header != nil && bytes.EqualFold(name, route.header) && bytes.Contains(value, route.value) {
			response = route.responseWithHeader
		}
	}
	if err == nil {
		_, err = reader.Discard(bodyBytes)
	}
	if response == nil {
		response = notFound
	}
	return response, err
}

func quantileMs(share float64) float64 {
	var answered int64
	for bucket := range responseTimes {
		answered += responseTimes[bucket].Load()
	}
	left := int64(share * float64(answered))
	for bucket := range responseTimes {
		if left -= responseTimes[bucket].Load(); left < 0 {
			return (time.Duration(bucket) * bucketWidth).Seconds() * 1000
		}
	}
	return 0
}

// issueCertificate returns a certificate for 127.0.0.1 from a new authority, so that clients verify a chain.
func issueCertificate() tls.Certificate {
	rootKey, key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	expiry := time.Now().Add(time.Hour)
	root := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "benchmark authority"}, NotAfter: expiry,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	leaf := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "benchmark site"}, NotAfter: expiry,
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	block := &pem.Block{Type: "CERTIFICATE", Bytes: must(x509.CreateCertificate(rand.Reader, root, root, rootKey.Public(), rootKey))}
	must(0, os.WriteFile(*authority, pem.EncodeToMemory(block), 0o600))
	return tls.Certificate{Certificate: [][]byte{must(x509.CreateCertificate(rand.Reader, leaf, root, key.Public(), rootKey))}, PrivateKey: key}
}

func say(value any) {
	must(os.Stdout.Write(append(must(json.Marshal(value)), '\n')))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
