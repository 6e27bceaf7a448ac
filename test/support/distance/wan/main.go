// Command wan delays, limits and drops the packets between regions on one Linux machine, so that handshakes, windows and
// retransmissions behave as they do between continents. It needs root, but not netem, which many kernels lack.
//
// It reads one JSON command per line, and answers each with a line. ../network.ts describes the commands. Its namespaces
// have no names, so nothing remains when it ends.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/netip"
	"os"
	"runtime"
	"sync"
)

type command struct {
	Do, Region, To, Device string
	Range                  netip.Prefix
	Port                   int
	Path                   json.RawMessage
}

type region struct {
	addresses netip.Prefix
	device    *os.File
	namespace namespace
	paths     map[*region]*path
}

var (
	// Guards the regions and their paths.
	mutex   sync.Mutex
	regions = map[string]*region{}
	// If there is a router, all regions share its device and have no namespaces.
	router *os.File
)

// Keeps the main thread in the machine's namespace.
func init() { runtime.LockOSThread() }

func main() {
	log.SetFlags(0)
	for input := json.NewDecoder(os.Stdin); ; {
		var next command
		err := input.Decode(&next)
		if err == io.EOF {
			return
		}
		check("read a command", err)
		fmt.Println(execute(next))
	}
}

func check(action string, err error) {
	if err != nil {
		log.Fatalf("cannot %s: %v", action, err)
	}
}

func execute(c command) any {
	mutex.Lock()
	defer mutex.Unlock()
	switch c.Do {
	case "router":
		router = openDevice(c.Device)
		go forward(router)
	case "region":
		added := &region{addresses: c.Range, device: router, paths: map[*region]*path{}}
		regions[c.Region] = added
		if router == nil {
			added.namespace, added.device = openNamespace(c.Range)
			go forward(added.device)
		}
		return added.namespace.file
	case "path":
		check("change a path", json.Unmarshal(c.Path, pathBetween(named(c.Region), named(c.To))))
	case "bytes":
		return pathBetween(named(c.Region), named(c.To)).bytes
	case "expose":
		named(c.Region).namespace.expose(c.Port)
	default:
		log.Fatalf("unknown command %q", c.Do)
	}
	return "ok"
}

func named(name string) *region {
	if regions[name] == nil {
		log.Fatalf("unknown region %q", name)
	}
	return regions[name]
}

func regionOf(address []byte) *region {
	for _, each := range regions {
		if each.addresses.Contains(netip.AddrFrom4([4]byte(address))) {
			return each
		}
	}
	return nil
}

func pathBetween(from, to *region) *path {
	if from.paths[to] == nil {
		from.paths[to] = openPath(to.device)
	}
	return from.paths[to]
}

func forward(device *os.File) {
	buffer := make([]byte, 1<<16)
	for {
		size, err := device.Read(buffer)
		check("read a packet", err)
		if isIPv4 := size >= 20 && buffer[0]>>4 == 4; !isIPv4 {
			continue
		}
		mutex.Lock()
		if from, to := regionOf(buffer[12:16]), regionOf(buffer[16:20]); from != nil && to != nil {
			pathBetween(from, to).send(buffer[:size])
		}
		mutex.Unlock()
	}
}
