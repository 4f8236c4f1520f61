using KvStore.Crossing.Tests.Sites;

namespace KvStore.Crossing.Tests.Judging;

/// <summary>How several commands are sent.</summary>
internal enum Wrapping
{
    Pipeline,
    Transaction,
    Script,
}

/// <summary>Commands that one client sends together.</summary>
/// <param name="Database">The selected database.</param>
/// <param name="Steps">The commands, and how to compare their replies.</param>
/// <param name="Wrapping">How they are sent.</param>
internal sealed record Batch(int Database, IReadOnlyList<Step> Steps, Wrapping Wrapping = Wrapping.Pipeline)
{
    /// <summary>Runs the commands in ARGV, each after its length, and returns each one's error or OK.</summary>
    private const string Script = """
        local replies, at = {}, 1
        while at <= #ARGV do
          local last = at + tonumber(ARGV[at])
          local reply = redis.pcall(unpack(ARGV, at + 1, last))
          replies[#replies + 1] = type(reply) == 'table' and reply.err and reply or redis.status_reply('OK')
          at = last + 1
        end
        return replies
        """;

    /// <summary>The keys that it uses, which a script declares.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>The most data that one command, or the whole of a transaction or script, reads or writes.</summary>
    public long WeightBytes { get; init; }

    /// <summary>True if each command only deletes, so that no limit may refuse it.</summary>
    public bool IsDeletion { get; init; }

    /// <summary>Returns one reply for each step. If all were refused together, each has that error.</summary>
    public List<RespValue> SendTo(Caller client)
    {
        var commands = Steps.Select(static step => step.Arguments);
        return Wrapping switch
        {
            _ when Steps.Count == 0 => [],
            Wrapping.Pipeline => client.CallAll(commands),
            Wrapping.Transaction => Executed(client.CallAll([["MULTI"], .. commands, ["EXEC"]])),
            _ => Spread(client.Call(["EVAL", Script, $"{Keys.Count}", .. Keys, .. commands.SelectMany(AfterLength)])),
        };

        static string[] AfterLength(string[] command) => [$"{command.Length}", .. command];
    }

    // The error at which a transaction was discarded says more than that of EXEC.
    private List<RespValue> Executed(List<RespValue> replies) =>
        Spread(replies[^1].IsError ? replies.First(static reply => reply.IsError) : replies[^1]);

    private List<RespValue> Spread(RespValue reply) => [.. reply.Items ?? Enumerable.Repeat(reply, Steps.Count)];
}
