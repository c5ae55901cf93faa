// Package stories runs typical uses of upstream's Go client, mainly of its concurrency package, against the server that
// ETCD_ENDPOINT names.
package stories

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/leasing"
	"go.etcd.io/etcd/client/v3/mirror"
	"go.etcd.io/etcd/client/v3/namespace"
)

// timeout is only for hangs.
const timeout = 60 * time.Second

func open(t *testing.T) (*clientv3.Client, context.Context) {
	t.Helper()
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   []string{os.Getenv("ETCD_ENDPOINT")},
		DialTimeout: timeout,
	})
	must(t, err)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	t.Cleanup(func() { cancel(); client.Close() })
	return client, ctx
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestMutexExcludes(t *testing.T) {
	client, ctx := open(t)
	inside, total := 0, 0
	var group sync.WaitGroup
	for range 8 {
		group.Add(1)
		go func() {
			defer group.Done()
			session, err := concurrency.NewSession(client)
			if err != nil {
				t.Error(err)
				return
			}
			defer session.Close()
			mutex := concurrency.NewMutex(session, "mutex")
			for range 5 {
				if err := mutex.Lock(ctx); err != nil {
					t.Error(err)
					return
				}
				inside++
				if inside != 1 {
					t.Errorf("%d hold the lock", inside)
				}
				total++
				inside--
				if err := mutex.Unlock(ctx); err != nil {
					t.Error(err)
				}
			}
		}()
	}
	group.Wait()
	if total != 40 {
		t.Errorf("%d turns instead of 40", total)
	}
}

func TestTryLockOfHeldMutex(t *testing.T) {
	client, ctx := open(t)
	var sessions [2]*concurrency.Session
	for i := range sessions {
		session, err := concurrency.NewSession(client)
		must(t, err)
		defer session.Close()
		sessions[i] = session
	}
	must(t, concurrency.NewMutex(sessions[0], "try").TryLock(ctx))
	if err := concurrency.NewMutex(sessions[1], "try").TryLock(ctx); !errors.Is(err, concurrency.ErrLocked) {
		t.Errorf("got %v", err)
	}
}

func TestLockOfDeadSessionIsFreed(t *testing.T) {
	client, ctx := open(t)
	dead, err := concurrency.NewSession(client, concurrency.WithTTL(1))
	must(t, err)
	must(t, concurrency.NewMutex(dead, "orphan").Lock(ctx))
	dead.Orphan()
	alive, err := concurrency.NewSession(client)
	must(t, err)
	defer alive.Close()
	must(t, concurrency.NewMutex(alive, "orphan").Lock(ctx))
}

func TestElectionPassesOn(t *testing.T) {
	client, ctx := open(t)
	leaders := make(chan string, 10)
	for _, name := range []string{"a", "b", "c"} {
		session, err := concurrency.NewSession(client)
		must(t, err)
		defer session.Close()
		go func() {
			election := concurrency.NewElection(session, "election")
			if election.Campaign(ctx, name) != nil {
				return
			}
			leaders <- name
			election.Resign(ctx)
		}()
	}
	seen := map[string]bool{}
	for range 3 {
		select {
		case name := <-leaders:
			seen[name] = true
		case <-ctx.Done():
			t.Fatal("nobody leads")
		}
	}
	if len(seen) != 3 {
		t.Errorf("leaders were %v", seen)
	}
}

func TestObserverSeesProclamations(t *testing.T) {
	client, ctx := open(t)
	session, err := concurrency.NewSession(client)
	must(t, err)
	defer session.Close()
	election := concurrency.NewElection(session, "observed")
	must(t, election.Campaign(ctx, "one"))
	observed := election.Observe(ctx)
	for _, value := range []string{"one", "two"} {
		if value != "one" {
			must(t, election.Proclaim(ctx, value))
		}
		if response := <-observed; string(response.Kvs[0].Value) != value {
			t.Errorf("observed %s instead of %s", response.Kvs[0].Value, value)
		}
	}
}

func TestTransfersKeepTheSum(t *testing.T) {
	client, ctx := open(t)
	for i := range 4 {
		_, err := client.Put(ctx, fmt.Sprintf("account/%d", i), "100")
		must(t, err)
	}
	var group sync.WaitGroup
	for worker := range 6 {
		group.Add(1)
		go func() {
			defer group.Done()
			for round := range 10 {
				from, to := (worker+round)%4, (worker+round+1)%4
				_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
					change(stm, from, -1)
					change(stm, to, 1)
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			}
		}()
	}
	group.Wait()
	accounts, err := client.Get(ctx, "account/", clientv3.WithPrefix())
	must(t, err)
	sum := 0
	for _, pair := range accounts.Kvs {
		amount, _ := strconv.Atoi(string(pair.Value))
		sum += amount
	}
	if sum != 400 {
		t.Errorf("the sum is %d", sum)
	}
}

func change(stm concurrency.STM, account, by int) {
	key := fmt.Sprintf("account/%d", account)
	amount, _ := strconv.Atoi(stm.Get(key))
	stm.Put(key, strconv.Itoa(amount+by))
}

func TestWatchGoesOnWhereItStopped(t *testing.T) {
	client, ctx := open(t)
	first, err := client.Put(ctx, "watched", "0")
	must(t, err)
	for i := 1; i <= 20; i++ {
		_, err := client.Put(ctx, "watched", strings.Repeat(strconv.Itoa(i%10), i*200))
		must(t, err)
	}
	next := 0
	events := client.Watch(ctx, "watched", clientv3.WithRev(first.Header.Revision), clientv3.WithPrevKV())
	for response := range events {
		must(t, response.Err())
		for _, event := range response.Events {
			if next > 0 && len(event.PrevKv.Value) != max(1, (next-1)*200) {
				t.Errorf("event %d has a previous value of %d bytes", next, len(event.PrevKv.Value))
			}
			next++
		}
		if next == 21 {
			return
		}
	}
	t.Errorf("the watch ended after %d events", next)
}

func TestWatchOfCompactedRevision(t *testing.T) {
	client, ctx := open(t)
	_, err := client.Put(ctx, "old", "1")
	must(t, err)
	last, err := client.Put(ctx, "old", "2")
	must(t, err)
	_, err = client.Compact(ctx, last.Header.Revision)
	must(t, err)
	response := <-client.Watch(ctx, "old", clientv3.WithRev(1))
	if !errors.Is(response.Err(), rpctypes.ErrCompacted) || response.CompactRevision != last.Header.Revision {
		t.Errorf("got %v at %d", response.Err(), response.CompactRevision)
	}
}

func TestProgressIsTold(t *testing.T) {
	client, ctx := open(t)
	events := client.Watch(ctx, "quiet", clientv3.WithCreatedNotify())
	<-events
	must(t, client.RequestProgress(ctx))
	if response := <-events; !response.IsProgressNotify() {
		t.Errorf("got %v", response)
	}
}

func TestLeaseTakesItsKeys(t *testing.T) {
	client, ctx := open(t)
	lease, err := client.Grant(ctx, 60)
	must(t, err)
	_, err = client.Put(ctx, "leased", "v", clientv3.WithLease(lease.ID))
	must(t, err)
	left, err := client.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys())
	must(t, err)
	if len(left.Keys) != 1 || left.GrantedTTL != 60 {
		t.Errorf("got %v", left)
	}
	_, err = client.Revoke(ctx, lease.ID)
	must(t, err)
	if _, err = client.KeepAliveOnce(ctx, lease.ID); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
		t.Errorf("got %v", err)
	}
}

func TestNamespaceAndLeasingCache(t *testing.T) {
	client, ctx := open(t)
	inner := namespace.NewKV(client.KV, "space/")
	_, err := inner.Put(ctx, "a", "1")
	must(t, err)
	cached, stop, err := leasing.NewKV(client, "leasing/")
	must(t, err)
	defer stop()
	for _, value := range []string{"1", "2"} {
		if value != "1" {
			_, err = cached.Put(ctx, "space/a", value)
			must(t, err)
		}
		response, err := cached.Get(ctx, "space/a")
		must(t, err)
		if string(response.Kvs[0].Value) != value {
			t.Errorf("got %s instead of %s", response.Kvs[0].Value, value)
		}
	}
}

func TestMirrorCopiesAll(t *testing.T) {
	client, ctx := open(t)
	for i := range 1500 {
		_, err := client.Put(ctx, fmt.Sprintf("mirrored/%04d", i), "v")
		must(t, err)
	}
	pages, failures := mirror.NewSyncer(client, "mirrored/", 0).SyncBase(ctx)
	count := 0
	for page := range pages {
		count += len(page.Kvs)
	}
	must(t, <-failures)
	if count != 1500 {
		t.Errorf("%d keys", count)
	}
}

func TestNestedTxn(t *testing.T) {
	client, ctx := open(t)
	inner := clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut("nested", "v")}, nil)
	response, err := client.Txn(ctx).
		If(clientv3.Compare(clientv3.Version("nested"), "=", 0)).
		Then(inner, clientv3.OpGet("nested")).
		Commit()
	must(t, err)
	if !response.Succeeded || response.Responses[1].GetResponseRange().Count != 1 {
		t.Errorf("got %v", response)
	}
}

func TestSnapshotAndStatus(t *testing.T) {
	client, ctx := open(t)
	snapshot, err := client.Snapshot(ctx)
	must(t, err)
	size, err := io.Copy(io.Discard, snapshot)
	must(t, err)
	status, err := client.Status(ctx, client.Endpoints()[0])
	must(t, err)
	if size < status.DbSizeInUse || status.Leader == 0 {
		t.Errorf("%d bytes, status %v", size, status)
	}
}
