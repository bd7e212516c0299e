package node_test

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/node"
)

func Example() {
	n, err := node.Start(node.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer n.Close()

	client := redis.NewClient(&redis.Options{Addr: n.Addr()})
	defer client.Close()
	ctx := context.Background()
	client.HSet(ctx, "user:1", "name", "Ada")
	fmt.Println(client.HGet(ctx, "user:1", "name").Result())
	// Output: Ada <nil>
}

// A node with a directory keeps its data from one start to the next.
func Example_directory() {
	dir, err := os.MkdirTemp("", "example-")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)

	for range 2 {
		n, err := node.Start(node.Options{Dir: dir, Args: []string{"--fsync", "always"}})
		if err != nil {
			log.Fatal(err)
		}
		client := redis.NewClient(&redis.Options{Addr: n.Addr()})
		fmt.Println(client.Incr(context.Background(), "starts").Result())
		client.Close()
		if err := n.Close(); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// 1 <nil>
	// 2 <nil>
}

// The program decides what a client's SHUTDOWN does. This one stops the node.
func ExampleNode_ShutdownRequests() {
	n, err := node.Start(node.Options{})
	if err != nil {
		log.Fatal(err)
	}
	client := redis.NewClient(&redis.Options{Addr: n.Addr(), MaxRetries: -1})
	defer client.Close()
	client.Shutdown(context.Background())

	<-n.ShutdownRequests()
	fmt.Println("stopped:", n.Shutdown(context.Background()))
	// Output: stopped: <nil>
}
