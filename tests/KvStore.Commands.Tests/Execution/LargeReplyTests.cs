using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Execution;

public sealed class LargeReplyTests : IDisposable
{
    private const int ValueBytes = 9 << 20;
    private const long HeapBytes = 1 << 30;

    private readonly TestStore _store = new(RequestLimits.Default.WithValueBytes(ValueBytes));
    private long _usedBytes = HeapBytes;

    public LargeReplyTests()
    {
        _store.Resp("SET", "a", new string('v', ValueBytes));
        _store.Output.Memory = new(HeapBytes, _ => _usedBytes);
    }

    [Fact]
    public void A_read_waits_until_there_is_memory_for_its_reply()
    {
        _store.Resp("GET", "a").Length.ShouldBe(0);
        _store.Session.Waiting!.IsOver.ShouldBeFalse();

        _usedBytes = 0;

        _store.Session.Waiting.IsOver.ShouldBeTrue();
        _store.Resume().Length.ShouldBeGreaterThan(ValueBytes);
    }

    [Fact]
    public void A_read_fails_if_the_heap_stays_full()
    {
        _store.Resp("GET", "a");
        _store.Replica.Advance(TestStore.StartMs + 30_000);

        _store.Resume().ShouldStartWith("-ERR reply exceeds the free memory");
    }

    [Fact]
    public void A_write_is_not_repeated() =>
        _store.Resp("GETSET", "a", "b")[..30].ShouldStartWith("-ERR reply exceeds the free");

    public void Dispose() => _store.Dispose();
}
