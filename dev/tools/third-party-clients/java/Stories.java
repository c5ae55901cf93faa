/**
 * What jetcd's manual shows, run against one server: `java Stories URL`. Prints PASS or FAIL and a name for each story.
 */
import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

public final class Stories {
  /** Only a hang takes so long. */
  private static final int PATIENCE_SECONDS = 60;

  private interface Story {
    void run(Client client) throws Exception;
  }

  public static void main(String[] args) {
    int failures = 0;
    try (Client client = Client.builder().endpoints(args[0]).build()) {
      failures += run("putGetDelete", client, Stories::putGetDelete);
      failures += run("txnComparesAndPuts", client, Stories::txnComparesAndPuts);
      failures += run("watchSeesPutsAndDeletes", client, Stories::watchSeesPutsAndDeletes);
      failures += run("watchOfCompactedRevisionFails", client, Stories::watchOfCompactedRevisionFails);
      failures += run("leaseIsKeptAliveAndRevoked", client, Stories::leaseIsKeptAliveAndRevoked);
      failures += run("lockExcludes", client, Stories::lockExcludes);
      failures += run("electionHasOneLeader", client, Stories::electionHasOneLeader);
      failures += run("maintenanceAndCluster", client, Stories::maintenanceAndCluster);
    }
    System.exit(failures == 0 ? 0 : 1);
  }

  private static int run(String name, Client client, Story story) {
    try {
      story.run(client);
      System.out.println("PASS " + name);
      return 0;
    } catch (Exception | AssertionError error) {
      System.out.println("FAIL " + name + ": " + error);
      return 1;
    }
  }

  private static void putGetDelete(Client client) throws Exception {
    for (int i = 0; i < 5; i++) get(client.getKVClient().put(bytes("k/" + i), bytes("v" + i)));
    GetOption descending =
        GetOption.builder().isPrefix(true).withSortField(GetOption.SortTarget.KEY).withSortOrder(GetOption.SortOrder.DESCEND).withLimit(2).build();
    List<String> keys = new ArrayList<>();
    for (KeyValue pair : get(client.getKVClient().get(bytes("k/"), descending)).getKvs()) keys.add(pair.getKey().toString());
    same(List.of("k/4", "k/3"), keys);
    DeleteOption all = DeleteOption.builder().isPrefix(true).withPrevKV(true).build();
    same(5, get(client.getKVClient().delete(bytes("k/"), all)).getPrevKvs().size());
    same(0L, get(client.getKVClient().get(bytes("k/0"))).getCount());
  }

  private static void txnComparesAndPuts(Client client) throws Exception {
    ByteSequence key = bytes("txn");
    Op create = Op.put(key, bytes("first"), PutOption.DEFAULT);
    Op read = Op.get(key, GetOption.DEFAULT);
    for (boolean isNew : new boolean[] {true, false}) {
      Cmp absent = new Cmp(key, Cmp.Op.EQUAL, CmpTarget.version(0));
      TxnResponse response = get(client.getKVClient().txn().If(absent).Then(create).Else(read).commit());
      same(isNew, response.isSucceeded());
    }
  }

  private static void watchSeesPutsAndDeletes(Client client) throws Exception {
    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    WatchOption option = WatchOption.builder().isPrefix(true).withPrevKV(true).build();
    try (Watch.Watcher ignored = client.getWatchClient().watch(bytes("w/"), option, (WatchResponse response) -> {
      for (WatchEvent event : response.getEvents())
        events.add(event.getEventType() + " " + event.getKeyValue().getKey() + " " + event.getPrevKV().getValue());
    })) {
      get(client.getKVClient().put(bytes("w/a"), bytes("1")));
      get(client.getKVClient().put(bytes("w/a"), bytes("x".repeat(5000))));
      get(client.getKVClient().delete(bytes("w/a")));
      same("PUT w/a ", events.poll(PATIENCE_SECONDS, TimeUnit.SECONDS));
      same("PUT w/a 1", events.poll(PATIENCE_SECONDS, TimeUnit.SECONDS));
      same("DELETE w/a " + "x".repeat(5000), events.poll(PATIENCE_SECONDS, TimeUnit.SECONDS));
    }
  }

  private static void watchOfCompactedRevisionFails(Client client) throws Exception {
    get(client.getKVClient().put(bytes("c"), bytes("1")));
    long revision = get(client.getKVClient().put(bytes("c"), bytes("2"))).getHeader().getRevision();
    get(client.getKVClient().compact(revision));
    CompletableFuture<String> failure = new CompletableFuture<>();
    WatchOption old = WatchOption.builder().withRevision(1).build();
    Watch.Listener listener = Watch.listener(response -> {}, error -> failure.complete(error.toString()));
    try (Watch.Watcher ignored = client.getWatchClient().watch(bytes("c"), old, listener)) {
      if (!get(failure).contains("compacted")) throw new AssertionError(get(failure));
    }
  }

  private static void leaseIsKeptAliveAndRevoked(Client client) throws Exception {
    long lease = get(client.getLeaseClient().grant(60)).getID();
    get(client.getKVClient().put(bytes("leased"), bytes("v"), PutOption.builder().withLeaseId(lease).build()));
    CompletableFuture<LeaseKeepAliveResponse> renewed = new CompletableFuture<>();
    try (CloseableClient ignored = client.getLeaseClient().keepAlive(lease, Observers.observer(renewed::complete))) {
      same(60L, get(renewed).getTTL());
    }
    get(client.getLeaseClient().revoke(lease));
    same(0L, get(client.getKVClient().get(bytes("leased"))).getCount());
  }

  private static void lockExcludes(Client client) throws Exception {
    long first = get(client.getLeaseClient().grant(60)).getID();
    long second = get(client.getLeaseClient().grant(60)).getID();
    ByteSequence held = get(client.getLockClient().lock(bytes("lock"), first)).getKey();
    var waiting = client.getLockClient().lock(bytes("lock"), second);
    same(1L, get(client.getKVClient().get(held)).getCount());
    get(client.getLockClient().unlock(held));
    get(client.getLockClient().unlock(get(waiting).getKey()));
  }

  private static void electionHasOneLeader(Client client) throws Exception {
    long lease = get(client.getLeaseClient().grant(60)).getID();
    CampaignResponse won = get(client.getElectionClient().campaign(bytes("election"), lease, bytes("me")));
    same("me", get(client.getElectionClient().leader(bytes("election"))).getKv().getValue().toString());
    get(client.getElectionClient().proclaim(won.getLeader(), bytes("still me")));
    get(client.getElectionClient().resign(won.getLeader()));
    try {
      get(client.getElectionClient().leader(bytes("election")));
      throw new AssertionError("there is a leader after all");
    } catch (ExecutionException expected) {
      // Nobody leads.
    }
  }

  private static void maintenanceAndCluster(Client client) throws Exception {
    same(1, get(client.getClusterClient().listMember()).getMembers().size());
    same(0, get(client.getMaintenanceClient().listAlarms()).getAlarms().size());
    java.io.ByteArrayOutputStream snapshot = new java.io.ByteArrayOutputStream();
    if (get(client.getMaintenanceClient().snapshot(snapshot)) < 4096) throw new AssertionError("no snapshot");
  }

  private static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
  }

  private static void same(Object expected, Object actual) {
    if (!expected.equals(actual)) throw new AssertionError("expected " + expected + ", got " + actual);
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }
}
