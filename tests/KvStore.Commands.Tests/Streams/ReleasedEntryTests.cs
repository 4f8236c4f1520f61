namespace KvStore.Commands.Tests.Streams;

/// <summary>Entries that XNACK has released.</summary>
public sealed class ReleasedEntryTests
{
    [Fact]
    public void A_released_entry_is_still_pending_for_no_consumer_after_DUMP_and_RESTORE()
    {
        using var store = new TestStore();
        store.Send("XADD t 1 f v\nXGROUP CREATE t g 0\nXREADGROUP GROUP g c STREAMS t >\nXNACK t g FAIL IDS 1 1\n");

        store.Resp("RESTORE", "s", "0", store.Dump("t")).ShouldBe("+OK\r\n");

        store.Resp("XPENDING", "s", "g", "-", "+", "9").ShouldEndWith("1-0\r\n$0\r\n\r\n:-1\r\n:1\r\n");
        store.Words("XINFO CONSUMERS s g").ShouldBe("name c pending 0 idle 0 inactive 0");
    }
}
