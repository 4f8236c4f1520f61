namespace KvStore.Commands.Tests.Differential;

/// <summary>A command for both servers, and how to compare their replies. By default they must be identical.</summary>
internal sealed record Step(params string[] Arguments)
{
    /// <summary>Applied to both replies, unless they are errors, before they are compared.</summary>
    public Func<RespValue, RespValue> Normalize { get; init; } = static reply => reply;

    /// <summary>
    /// For a write whose effect is random, such as SPOP. Redis gets only the command that this makes from the
    /// arguments and the store's reply. If it returns null, or the reply is an error, Redis gets the original.
    /// </summary>
    public Func<string[], RespValue, Replay?>? Replay { get; init; }

    /// <summary>Whether to send it between MULTI and EXEC, where a blocking command does not block.</summary>
    public bool InTransaction { get; init; }

    /// <summary>Whether it is exempt from the random damage that tests the handling of bad arguments.</summary>
    public bool KeepsArguments { get; init; }

    /// <summary>Whether any two errors count as the same reply.</summary>
    public bool IgnoresErrorText { get; init; }

    /// <summary>Asks the other server whether to send it, for a command that they share only on some data.</summary>
    public Func<RedisProcess, bool>? OnlyIf { get; init; }

    /// <summary>The reply's elements, in groups of <paramref name="groupSize"/>, may come in any order.</summary>
    public Step Unordered(int groupSize = 1) => this with { Normalize = reply => reply.Sorted(groupSize) };

    /// <summary>The reply is a cursor and a page in any order. Keep the collection within one page.</summary>
    public Step ScanPage(int groupSize = 1) => this with
    {
        Normalize = reply => reply with { Items = [reply.Items![0], reply.Items[1].Sorted(groupSize)] },
        KeepsArguments = true,
    };

    /// <summary>Only the reply's types and counts are compared.</summary>
    public Step Random() => this with { Normalize = static reply => reply.Shape() };
}

/// <summary>A command that repeats a random write on Redis, and the reply that Redis must give to it.</summary>
internal sealed record Replay(string[] Arguments, RespValue Expected);
