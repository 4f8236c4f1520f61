using System.Text;
using KvStore.Commands.Values;
using KvStore.Core.Storage.Cold;

namespace KvStore.Commands.Execution;

/// <summary>Error lines that several commands give, in the words of Redis 7.0.15.</summary>
internal static class Errors
{
    // What Redis repeats of an unknown command's name, and of its arguments.
    private const int MaxRepeatedBytes = 128;

    public const string Loading = "LOADING KvStore is loading the dataset in memory";

    public const string AwaitsNodes =
        "LOADING this node waits for other nodes. Use another node, or start the missing ones; kv doctor says more";

    public const string LoadStopped =
        "LOADING this node has stopped loading, because the data does not fit its memory or disk: use another node";

    /// <summary>
    /// With the code by which clients know that another node is to be asked, and that nothing was done.
    /// </summary>
    public const string Stopping = "LOADING this node is shutting down: use another node";

    public const string OutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";

    public const string AllocationFailed = "OOM the node has no memory left for this read; read fewer values at once";

    public const string NotInTransaction = "ERR Command not allowed inside a transaction";

    public static ReadOnlySpan<byte> Syntax => "ERR syntax error"u8;

    public static ReadOnlySpan<byte> NotAnInteger => "ERR value is not an integer or out of range"u8;

    public static ReadOnlySpan<byte> NotAFloat => "ERR value is not a valid float"u8;

    public const string StringTooLong = "ERR string exceeds maximum allowed size (proto-max-bulk-len)";

    public static ReadOnlySpan<byte> SameKey => "ERR source and destination objects are the same"u8;

    public static ReadOnlySpan<byte> InvalidCursor => "ERR invalid cursor"u8;

    public static ReadOnlySpan<byte> Overflow => "ERR increment or decrement would overflow"u8;

    public static ReadOnlySpan<byte> WrongType => "WRONGTYPE Operation against a key holding the wrong kind of value"u8;

    public const string Internal = "ERR internal error";

    public static string Unreadable(UnreadableValueException error, CommandSpec? spec) =>
        $"IOERR {(spec?.Has(CommandFlags.Admin) == true ? error.WithoutKey : error.Message)}; see kv doctor";

    public static ReadOnlySpan<byte> WrongPassword => "WRONGPASS invalid username-password pair or user is disabled."u8;

    public static string WrongArity(CommandSpec spec) => $"ERR wrong number of arguments for '{spec.Name}' command";

    /// <summary>What EXEC answers where it can't be executed itself; the reason without the code <c>ERR</c>.</summary>
    public static string Discarded(string reason) =>
        "EXECABORT Transaction discarded because of: "
            + (reason.StartsWith("ERR ", StringComparison.Ordinal) ? reason[4..] : reason);

    public static string OnlyForSubscribers(CommandSpec spec)
    {
        var reason = $"ERR Can't execute '{spec.Name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET "
            + "are allowed in this context";
        return spec.Role == TransactionRole.Executes ? Discarded(reason) : reason;
    }

    public static string OnlyLinearizable(CommandSpec spec) =>
        $"ERR '{spec.Name}' requires level linearizable: send CONSISTENCY WRITE linearizable first";

    public static string NoQuorum(string voters) => $"NOQUORUM needed replies from {voters}; not applied";

    public const string NoRound = "NOQUORUM no leader with a majority of the voters was ready in time; not applied";

    public static string Unacknowledged(string voters) =>
        $"TIMEOUT needed acknowledgements from {voters}; it may or may not have been applied";

    public static string Delayed(string cause, bool mayHaveRun) =>
        mayHaveRun ? $"TIMEOUT {cause}; it may or may not have been applied" : $"NOQUORUM {cause}; not applied";

    public static string EntryTooLong(int maxBytes) =>
        $"ERR the writes exceed {maxBytes} bytes, the most that the voters commit at once; not applied";

    public const string NoLeader = "NOLEADER no leader was ready for the command in time; not applied";

    /// <summary>On this code, clients leave a node and look for the leader.</summary>
    public const string NoMajorityPrefix = "READONLY no majority: ";

    /// <summary>Follows the cause.</summary>
    public const string NoMajorityRemedies =
        "; not applied. Use another node, or start the missing ones. CONSISTENCY one uses this node's own data, "
        + "as all commands do with kv.consistency.without-majority = serve.";

    public const string LeaderLost =
        "TIMEOUT the leader failed or did not answer in time; the command may have been applied";

    public const string NodeLost =
        "TIMEOUT a node of the key's group failed or did not answer in time; the command may have been applied";

    public const string CrossSlot =
        "CROSSSLOT Keys in request don't hash to the same slot. The keys are on several groups, so keys that are used "
        + "together need the same hash tag, as in {user1}:name and {user1}:cart, or pins of one group (kv shards pin)";

    public const string OtherSlotInScript =
        "CROSSSLOT the keys are on several groups, so a script can use only keys in the slot of its KEYS. "
        + "Give them the same hash tag, as in {user1}:name and {user1}:cart, or pins of one group (kv shards pin)";

    public const string InvalidToken = "ERR invalid session token; call SESSION without arguments to get one";

    public const string NoSwapInGroups = "ERR SWAPDB is not supported while the keys are on several groups";

    public const string BeingRemoved =
        "TRYAGAIN the script uses an undeclared key that is being trimmed or flushed; not applied";

    public const string SlotMoving = "TRYAGAIN the key's slot is moving to another group; not applied";

    public static string GroupDown(string group) => $"CLUSTERDOWN no node of group {group} is serving; not applied";

    public static bool IsOfMinority(string error) => error.StartsWith(NoMajorityPrefix, StringComparison.Ordinal);

    /// <summary>True for <see cref="SlotMoving"/> and <see cref="GroupDown"/>.</summary>
    public static bool IsOfGroups(string error) =>
        error == SlotMoving || error.StartsWith("CLUSTERDOWN ", StringComparison.Ordinal);

    /// <summary>Precedes an error whose own code would make a client repeat commands that have run.</summary>
    public const string UnavailablePrefix = "UNAVAILABLE ";

    public static string AppliedInPart(string error) => InPartPrefix + error;

    /// <summary>The error that <see cref="AppliedInPart"/> was given, or any other as it is.</summary>
    public static string CauseOf(string error) =>
        error.StartsWith(InPartPrefix, StringComparison.Ordinal) ? error[InPartPrefix.Length..] : error;

    private const string InPartPrefix = "TIMEOUT the command was applied in some groups, and another answered: ";

    /// <summary>Ends the connection of a resumable session. Its unanswered commands may have run.</summary>
    public static string Resume(string cause) => $"RESUME {cause}";

    /// <summary>The same, but they have not run on this connection.</summary>
    public static string Renew(string cause) => $"RENEW {cause}";

    public const string Unbound = "NOLEADER the session's leader or a setting has changed; not applied";

    public const string ReplyLost = "TIMEOUT the reply was lost with its connection; the command may have been applied";

    public const string LongReadLost = "TIMEOUT the long reply to this read was lost with its connection; ask again";

    public static string NotResumable(string cause) => $"ERR sessions cannot be resumed while {cause}";

    /// <summary>True for a refusal of a command that may have run.</summary>
    public static bool IsOfUnknownOutcome(string error) =>
        error.Split(' ', 2)[0] == "TIMEOUT" || error.Contains("may or may not", StringComparison.Ordinal);

    /// <summary>True for a refusal of a command that has found no leader with a majority.</summary>
    public static bool IsOfMissingLeader(string error) =>
        IsOfMinority(error) || error.Split(' ', 2)[0] is "NOLEADER" or "NOQUORUM";

    public const string WatchLost =
        "EXECABORT Transaction discarded because of: its WATCH has failed or was lost; begin again with WATCH";

    public const string Unblocked = "UNBLOCKED client unblocked via CLIENT UNBLOCK";

    public static string ReplyTooLong(int limit, long lackingBytes = 0) =>
        lackingBytes > 0 ? ReplyLacksMemory(lackingBytes) : $"ERR reply exceeds kv.limits.reply ({limit} bytes)";

    public static string ReplyLacksMemory(long bytes) =>
        $"ERR reply exceeds the free memory of the node ({bytes} bytes needed); read fewer values at once";

    public static string PatternTooLong(int length) =>
        $"ERR pattern of {length} bytes exceeds the limit of {GlobPattern.MaxBytes} bytes";

    /// <summary>For a subcommand whose arity the table can't tell.</summary>
    public static string WrongArguments(ref readonly CommandContext context)
    {
        var container = context.Spec.Name.Split('|')[0].ToUpperInvariant();
        return $"ERR unknown subcommand or wrong number of arguments for '{context.Text(1)}'. Try {container} HELP.";
    }

    // Redis prints the arguments into a C string of 128 bytes, the last one cut.
    public static string UnknownCommand(ref readonly CommandContext context)
    {
        var text = new StringBuilder();
        for (var i = 1; i < context.Count && text.Length < MaxRepeatedBytes; i++)
        {
            var argument = context.Text(i);
            var length = Math.Min(argument.Length, MaxRepeatedBytes - text.Length);
            text.Append('\'').Append(argument, 0, length).Append("' ");
        }
        return $"ERR unknown command '{Cut(context.Text(0))}', with args beginning with: {text}";
    }

    public static string UnknownSubcommand(CommandSpec container, string name) =>
        $"ERR unknown subcommand '{Cut(name)}'. Try {container.Name.ToUpperInvariant()} HELP.";

    private static string Cut(string text) => text.Length <= MaxRepeatedBytes ? text : text[..MaxRepeatedBytes];

    public static string InvalidExpireTime(CommandSpec spec) => $"ERR invalid expire time in '{spec.Name}' command";

    /// <summary>Redis takes a monitor for a kind of replica.</summary>
    public const string NotForMonitors = "ERR " + "Replica can't interact with the keyspace";

    /// <summary>The error for a write for which no room could be made, in memory or on the disk.</summary>
    public static string NoRoom(ref readonly CommandContext context) =>
        context.Host.Replica.Data.Writes.Refuse() ?? OutOfMemory;
}
