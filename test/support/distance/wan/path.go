package main

import (
	"math/rand"
	"os"
	"slices"
	"time"
)

// A path with a limited rate queues this much, and then drops packets, as a router does.
const maxQueueDelay = 100 * time.Millisecond

type packet struct {
	due  time.Time
	data []byte
}

// A path carries packets in one direction.
type path struct {
	DelayMs, LossPercent, MbitPerSecond float64
	IsCut                               bool

	bytes     int
	busyUntil time.Time
	inFlight  chan *packet
}

func openPath(to *os.File) *path {
	p := &path{inFlight: make(chan *packet, 1<<14)}
	go func() {
		for next := range p.inFlight {
			time.Sleep(time.Until(next.due))
			_, err := to.Write(next.data)
			check("deliver a packet", err)
		}
	}()
	return p
}

func (p *path) send(data []byte) {
	now := time.Now()
	queued := max(0, p.busyUntil.Sub(now))
	isFull := queued > maxQueueDelay || len(p.inFlight) == cap(p.inFlight)
	if p.IsCut || isFull || rand.Float64()*100 < p.LossPercent {
		return
	}
	p.busyUntil = now.Add(queued)
	if p.MbitPerSecond > 0 {
		p.busyUntil = p.busyUntil.Add(time.Duration(float64(8*len(data)) / p.MbitPerSecond * float64(time.Microsecond)))
	}
	p.bytes += len(data)
	p.inFlight <- &packet{p.busyUntil.Add(time.Duration(p.DelayMs * float64(time.Millisecond))), slices.Clone(data)}
}
