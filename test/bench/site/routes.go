package main

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"strings"
)

// A route has a second response for requests in which the header contains the value.
type route struct {
	response, header, value, responseWithHeader []byte
}

const jsonType, htmlType = "Content-Type: application/json\r\n", "Content-Type: text/html; charset=utf-8\r\n"

var (
	token    = strings.Repeat("0123456789abcdef", 12)
	notFound = render("404 Not Found", "", "")
	routes   = map[string]route{
		"/": {response: render("200 OK", "Content-Type: text/plain\r\n", "ok")},
		"/page": {
			render("200 OK", htmlType, page()),
			[]byte("accept-encoding"), []byte("gzip"),
			render("200 OK", htmlType+"Content-Encoding: gzip\r\n", compress(page())),
		},
		"/login": {response: render("200 OK", jsonType, `{"token":"`+token+`","expiresIn":3600,"user":{"id":7,"name":"Ada"}}`)},
		"/orders": {
			render("401 Unauthorized", "", ""),
			[]byte("authorization"), []byte(token),
			render("200 OK", jsonType, orders()),
		},
	}
)

func render(status, headers, body string) []byte {
	const date = "Date: Thu, 01 Jan 2026 00:00:00 GMT\r\n"
	return fmt.Appendf(nil, "HTTP/1.1 %s\r\n%s%sContent-Length: %d\r\n\r\n%s", status, date, headers, len(body), body)
}

// noise returns digits that do not compress, like the ids in real content.
func noise(seed int) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, seed)))[:16]
}

func page() string {
	var html strings.Builder
	html.WriteString("<!doctype html><title>Catalogue</title>\n")
	for row := 0; html.Len() < 100_000; row++ {
		fmt.Fprintf(&html, "<article class=\"card\"><img src=\"/images/%s.webp\" alt=\"\"><h2>Article %d</h2></article>\n", noise(row), row)
	}
	return html.String() + "<footer>End of the catalogue</footer>"
}

func orders() string {
	const order = `{"id":%d,"reference":"%s","status":"shipped","createdAt":"2026-01-01T10:00:00Z","total":%d.95,` +
		`"currency":"EUR","lines":[{"article":"%s","title":"Desk lamp","quantity":2}]}`
	items := make([]string, 20)
	for index := range items {
		items[index] = fmt.Sprintf(order, index+1, noise(index), 20+index, noise(-index))
	}
	return `{"count":20,"items":[` + strings.Join(items, ",") + "]}"
}

func compress(text string) string {
	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	must(writer.Write([]byte(text)))
	must(0, writer.Close())
	return compressed.String()
}
