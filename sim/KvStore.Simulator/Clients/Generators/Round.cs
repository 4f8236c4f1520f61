using System.Globalization;

namespace KvStore.Simulator.Clients.Generators;

/// <summary>How the commands of a round are sent.</summary>
internal enum RoundKind
{
    /// <summary>One after the other.</summary>
    Pipeline,

    /// <summary>Between MULTI and EXEC.</summary>
    Transaction,

    /// <summary>As one script that calls them all and returns their replies.</summary>
    Script,
}

/// <summary>The commands that a client sends before it waits for their replies.</summary>
/// <param name="Kind">How they are sent.</param>
/// <param name="Commands">Each with its arguments.</param>
/// <param name="Next">Follows on the same connection, unless a command fails.</param>
internal sealed record Round(RoundKind Kind, IReadOnlyList<string[]> Commands, Round? Next = null)
{
    // ARGV has each command's length, followed by the command.
    private const string CallAll = """
        local replies, at = {}, 1
        while at <= #ARGV do
          local last = at + tonumber(ARGV[at])
          replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, last))
          at = last + 1
        end
        return replies
        """;

    /// <summary>When the client disconnects if it has no reply; null for the workload's patience.</summary>
    public TimeSpan? Patience { get; init; }

    /// <summary>True if it may be sent together with other rounds.</summary>
    public bool MayBeJoined => Next is null && !Commands.Any(CollectionCommands.Blocks);

    private string FirstKey => Commands[0] switch
    {
        ["XREADGROUP", .., var key, _] => key,
        ["XGROUP", _, var key, ..] => key,
        var command => command[1],
    };

    /// <summary>The EVAL that runs all commands.</summary>
    /// <param name="declaresKey">True to declare the first key, which routes the script to its group.</param>
    public string[] AsScript(bool declaresKey) =>
    [
        "EVAL", CallAll, .. declaresKey ? ["1", FirstKey] : (string[])["0"],
        .. Commands.SelectMany(static c => c.Prepend(c.Length.ToString(CultureInfo.InvariantCulture))),
    ];
}
