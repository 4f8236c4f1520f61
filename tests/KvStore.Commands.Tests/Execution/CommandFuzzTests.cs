namespace KvStore.Commands.Tests.Execution;

/// <summary>Commands with arguments that make sense to another: each is answered, and none throws.</summary>
public sealed class CommandFuzzTests
{
    [Fact]
    public void Random_commands_never_throw_and_always_answer()
    {
        var random = new Random(7);
        using var store = new TestStore();
        string[] words =
        [
            "a", "b", "-1", "0", "1", "x", "", "9223372036854775807", "-9223372036854775808", "EX", "PX", "NX", "XX", "GT", "LT", "GET", "KEEPTTL",
            "MATCH", "COUNT", "TYPE", "*", "[", "\\", "ID", "LIST", "INFO", "DOCS", "SETNAME", "2", "3", "AUTH", "default", "FILTERBY", "ASYNC", "EXAT", "PXAT",
            "DIGEST", "PARTITIONS", "SLOTS", "KEYS", "EXPORT", "REPAIR", "STATUS", "NODES", "REPLICAS", "FORGET",
            "SET", "INCRBY", "OVERFLOW", "SAT", "FAIL", "i8", "u63", "#1", "AND", "NOT", "BIT", "BYTE", "PERSIST",
            "IDX", "LEN", "REPLACE", "DB", "ABSTTL", "IDLETIME", "0.1", "inf",
        ];
        // Behind QUIT and MONITOR a connection is answered little.
        var names = StoreCommands.Table.All.Select(static c => c.Name)
            .Where(static n => n is not ("quit" or "monitor"))
            .ToArray();
        for (var i = 0; i < 50_000; i++)
        {
            var arguments = new string[random.Next(1, 6)];
            arguments[0] = names[random.Next(names.Length)];
            for (var j = 1; j < arguments.Length; j++)
                arguments[j] = words[random.Next(words.Length)];
            var reply = store.Resp(arguments);
            if (store.IsSuspended)
            {
                store.ServerInfo.Snapshots.End();
                store.Session.Continuation!.TryEnd(withError: false);
                store.Session.IsGone = true;
                store.Replica.Advance(store.Replica.NowMs + 10);
                reply = store.Resume();
                store.Session.IsGone = false;
            }
            reply.ShouldNotBeEmpty(string.Join(' ', arguments));
        }
        store.ServerInfo.Failures.ShouldBeEmpty();
        store.IsClosed.ShouldBeFalse();
    }
}
