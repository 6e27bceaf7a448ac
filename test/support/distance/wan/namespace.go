package main

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"unsafe"
)

// A network namespace belongs to a thread, so each has a thread that runs the tasks which must happen inside it.
type namespace struct {
	file  string
	tasks chan func()
}

// Opens a namespace in which all the addresses are local. Packets for the rest of their /16 leave through the device.
func openNamespace(addresses netip.Prefix) (n namespace, device *os.File) {
	n.tasks = make(chan func())
	go func(tasks chan func()) {
		runtime.LockOSThread()
		for task := range tasks {
			task()
		}
	}(n.tasks)
	n.run(func() {
		check("create a network namespace", syscall.Unshare(syscall.CLONE_NEWNET))
		n.file = fmt.Sprintf("/proc/%d/task/%d/ns/net", os.Getpid(), syscall.Gettid())
		device = openDevice("wan")
		ip("link set lo up",
			fmt.Sprintf("address add %s/16 dev wan", addresses.Addr().Next()),
			fmt.Sprintf("route add local %s dev lo", addresses))
	})
	return n, device
}

func (n namespace) run(task func()) {
	done := make(chan struct{})
	n.tasks <- func() { task(); close(done) }
	<-done
}

// Forwards a port of the machine's loopback address to the same port in the namespace.
func (n namespace) expose(port int) {
	address := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port}
	listener, err := net.ListenTCP("tcp4", address)
	check("expose a port", err)
	go func() {
		for {
			outer, err := listener.AcceptTCP()
			check("accept a connection", err)
			var inner *net.TCPConn
			n.run(func() { inner, err = net.DialTCP("tcp4", nil, address) })
			if err != nil {
				// A reset is the closest thing to a refusal that is still possible.
				outer.SetLinger(0)
				outer.Close()
				continue
			}
			go func() { io.Copy(inner, outer); inner.CloseWrite() }()
			go func() { io.Copy(outer, inner); outer.Close(); inner.Close() }()
		}
	}()
}

func openDevice(name string) *os.File {
	fd, err := syscall.Open("/dev/net/tun", syscall.O_RDWR|syscall.O_CLOEXEC|syscall.O_NONBLOCK, 0)
	check("open /dev/net/tun", err)
	request := struct {
		name  [16]byte
		flags uint16
		_     [22]byte
	}{flags: syscall.IFF_TUN | syscall.IFF_NO_PI}
	copy(request.name[:], name)
	if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(fd), syscall.TUNSETIFF, uintptr(unsafe.Pointer(&request))); errno != 0 {
		check("create a TUN device", errno)
	}
	ip("link set " + name + " txqueuelen 10000 up")
	return os.NewFile(uintptr(fd), name)
}

func ip(commands ...string) {
	program := exec.Command("ip", "-batch", "-")
	program.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	program.Stderr = os.Stderr
	check("run ip", program.Run())
}
