// go-redis, as Debian packages it, with a client on each node. Prints ok.
//
//	go run go_redis.go PORT PORT
package main

import (
	"fmt"
	"log"
	"os"
	"reflect"
	"time"

	redis "gopkg.in/redis.v5"
)

const patience = time.Minute

func connect(port string) *redis.Client {
	return redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + port, ReadTimeout: patience})
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func expect(what string, actual, expected interface{}) {
	if !reflect.DeepEqual(actual, expected) {
		log.Fatalf("%s: got %v, expected %v", what, actual, expected)
	}
}

func pipelines(client *redis.Client) {
	pipeline := client.Pipeline()
	missing, count := pipeline.Get("go:missing"), pipeline.Incr("go:count")
	_, err := pipeline.Exec()
	expect("the pipeline's first error", err, redis.Nil)
	expect("GET", missing.Err(), redis.Nil)
	expect("INCR", count.Val(), int64(1))
}

func transactions(first, second *redis.Client) {
	increment := func(meanwhile func()) error {
		return first.Watch(func(transaction *redis.Tx) error {
			meanwhile()
			_, err := transaction.Pipelined(func(queue *redis.Pipeline) error { return queue.Incr("go:count").Err() })
			return err
		}, "go:count")
	}
	must(increment(func() {}))
	expect("a broken watch", increment(func() { must(second.Incr("go:count").Err()) }), redis.TxFailedErr)

	total, err := redis.NewScript("return redis.call('incr', KEYS[1])").Run(second, []string{"go:count"}).Result()
	must(err)
	expect("the script", total, int64(4))
}

func messages(first, second *redis.Client) {
	subscription, err := first.Subscribe("go:news")
	must(err)
	_, err = subscription.ReceiveTimeout(patience)
	must(err)
	must(second.Publish("go:news", "hello").Err())
	message, err := subscription.ReceiveMessage()
	must(err)
	expect("the message", message.Payload, "hello")
}

func main() {
	first, second := connect(os.Args[1]), connect(os.Args[2])
	pipelines(first)
	transactions(first, second)
	messages(first, second)
	must(first.RPush("go:jobs", "job").Err())
	expect("BLPOP", second.BLPop(patience, "go:jobs").Val(), []string{"go:jobs", "job"})
	fmt.Println("ok")
}
