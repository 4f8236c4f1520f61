using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.PubSub;

/// <summary>A key expires on the subscriber's node while a write from its last millisecond may be in flight.</summary>
public sealed class ExpiredEventTests : IDisposable
{
    private const string Expired = "pmessage __keyevent@0__:* __keyevent@0__:expired k\n";

    private readonly ReplicaCluster _cluster = new(3) { NowMs = TestStore.StartMs };
    private readonly ClientSession _listener = TestStore.Connect(9);
    private readonly TestStore _writer;
    private readonly TestStore _watcher;

    public ExpiredEventTests()
    {
        _cluster.Run(5_000);
        (_writer, _watcher) = (new(replica: _cluster.Replicas[0]), new(replica: _cluster.Replicas[1]));
        _writer.Resp("CONSISTENCY", "one");
        _watcher.Resp("CONSISTENCY", "one");
        _watcher.SendAs(_listener, "PSUBSCRIBE __keyevent@0__:*\n");
        _watcher.Notify("Ex");
    }

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData("SET k v", "PEXPIRE k 20000")]
    [InlineData("SET k v", "SET k v PX 20000")]
    [InlineData("SET k v", "GETEX k PX 20000")]
    [InlineData("HSET k f v g w", "PEXPIRE k 20000")]
    public void A_renewed_key_is_announced_only_at_its_new_deadline(string write, string renewal)
    {
        ExpireOnWatcher(write, renewal);
        _cluster.Loses = static (_, _, _) => false;
        Run(10_000);
        Send(_watcher, "EXISTS k").ShouldBe("1\n");
        Read().ShouldBe("");
        Run(12_000);
        Read().ShouldBe(Expired);
    }

    [Theory]
    [InlineData("SET k v")]
    [InlineData("HSET k f v g w")]
    public void A_key_that_stays_expired_is_announced_once_within_a_second(string write)
    {
        ExpireOnWatcher(write, "PING");
        _cluster.Loses = static (_, _, _) => false;
        Run(1_000);
        Read().ShouldBe(Expired);
        Run(5_000);
        Read().ShouldBe("");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_expiry_precedes_the_event_of_a_write_that_creates_the_key_again(bool isRemote)
    {
        ExpireOnWatcher("SET k v", "PING");
        _cluster.Loses = static (_, _, _) => false;
        _watcher.Notify("Ex$");
        Send(isRemote ? _writer : _watcher, "SET k again");
        Run(1_000);
        Read().ShouldBe(Expired + "pmessage __keyevent@0__:* __keyevent@0__:set k\n");
    }

    [Fact]
    public void The_event_waits_for_a_renewal_that_a_status_has_revealed()
    {
        ExpireOnWatcher("SET k v", "PERSIST k");
        Run(5_000);
        Read().ShouldBe("");
    }

    [Fact]
    public void A_silent_peer_delays_the_event_until_it_counts_as_down()
    {
        ExpireOnWatcher("SET k v", "PING");
        _cluster.Crash(_cluster.Replicas[2]);
        Run(3_000);
        Read().ShouldBe(Expired);
    }

    [Fact]
    public void A_node_that_is_cut_off_waits_for_a_minute()
    {
        ExpireOnWatcher("SET k v", "PING");
        _cluster.Loses = static (_, _, _) => true;
        Run(59_000);
        Read().ShouldBe("");
        Run(2_000);
        Read().ShouldBe(Expired);
    }

    // The writer runs one more command in the key's last millisecond, and its mutations are lost from then on.
    private void ExpireOnWatcher(string write, string last)
    {
        Send(_writer, $"{write}\nPEXPIRE k 1001");
        Run(1_000);
        _cluster.Loses = static (_, _, message) => message is Mutations or TransferChunk;
        Send(_writer, last);
        _cluster.DeliverAll();
        _cluster.NowMs++;
        Send(_watcher, "EXISTS k").ShouldBe("0\n");
    }

    private string Send(TestStore store, string commands)
    {
        var reply = "";
        _cluster.Turn(store.Replica, _ => reply = store.Send(commands + "\n"));
        return reply;
    }

    private void Run(long ms)
    {
        for (; ms > 0; ms -= 100)
        {
            _cluster.Run(100);
            _watcher.Notifier.Tick();
        }
    }

    private string Read() => ((TestPushes)_listener.Pushes!).Take();
}
