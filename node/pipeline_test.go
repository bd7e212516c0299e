package node

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
)

// BenchmarkPipeline is the rate of SETs of random keys that clients send in
// pipelines, through a whole node in this process. One operation is one SET.
func BenchmarkPipeline(b *testing.B) {
	for _, engine := range []string{"lsm", "bitcask"} {
		for _, depth := range []int{1, 16, 64} {
			b.Run(fmt.Sprintf("%s/depth%d", engine, depth), func(b *testing.B) { benchPipeline(b, engine, depth) })
		}
	}
}

const (
	pipelineClients = 50
	pipelineKeys    = 100_000
	pipelineValue   = "a value of sixty-four bytes, which is what many caches hold now."
)

func benchPipeline(b *testing.B, engine string, depth int) {
	n, err := Start(Options{Dir: b.TempDir(), Args: []string{"--engine", engine}})
	if err != nil {
		b.Fatal(err)
	}
	defer func() {
		if err := n.Close(); err != nil {
			b.Error(err)
		}
	}()
	b.ResetTimer()
	var clients sync.WaitGroup
	for i := range pipelineClients {
		clients.Go(func() {
			if err := pipelined(n.Addr(), i, b.N/pipelineClients+1, depth); err != nil {
				b.Error(err)
			}
		})
	}
	clients.Wait()
	b.StopTimer()
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "sets/s")
}

// pipelined sends count SETs, depth at a time, and reads the replies.
func pipelined(addr string, client, count, depth int) error {
	return exchanged(addr, client, count, depth, func(to []byte, key uint64) []byte {
		to = appendKey(append(to, "*3\r\n$3\r\nSET\r\n"...), key)
		return append(to, "$64\r\n"+pipelineValue+"\r\n"...)
	}, "+OK\r\n")
}

// pipelinedGets does the same with GETs, of keys that are all there.
func pipelinedGets(addr string, client, count, depth int) error {
	return exchanged(addr, client, count, depth, func(to []byte, key uint64) []byte {
		return appendKey(append(to, "*2\r\n$3\r\nGET\r\n"...), key)
	}, "$64\r\n"+pipelineValue+"\r\n")
}

// pipelinedRanges does the same with SETRANGEs.
func pipelinedRanges(addr string, client, count, depth int) error {
	return exchanged(addr, client, count, depth, func(to []byte, key uint64) []byte {
		to = appendKey(append(to, "*4\r\n$8\r\nSETRANGE\r\n"...), key)
		return append(to, "$1\r\n0\r\n$64\r\n"+pipelineValue+"\r\n"...)
	}, ":64\r\n")
}

func appendKey(to []byte, key uint64) []byte {
	from := len(to)
	to = append(to, "$16\r\nkey:000000000000\r\n"...)
	for at := from + 20; key > 0; at-- {
		to[at] = '0' + byte(key%10)
		key /= 10
	}
	return to
}

// exchanged sends count commands, depth at a time, each of which must be answered with want. Client 0 names all
// keys with its first pipelineKeys commands.
func exchanged(addr string, client, count, depth int, command func(to []byte, key uint64) []byte, want string) error {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	in, out, reply := bufio.NewReaderSize(conn, 64<<10), []byte(nil), make([]byte, len(want))
	for sent := 0; sent < count; {
		n := min(depth, count-sent)
		out = out[:0]
		for range n {
			out = command(out, (uint64(client)<<32+uint64(sent))*2654435761%pipelineKeys)
			sent++
		}
		if _, err := conn.Write(out); err != nil {
			return err
		}
		for range n {
			if _, err := io.ReadFull(in, reply); err != nil {
				return err
			}
			if string(reply) != want {
				return fmt.Errorf("the reply is %q", reply)
			}
		}
	}
	return nil
}
