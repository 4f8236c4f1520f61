namespace KvStore.Commands.Tests.Confinement;

/// <summary>A way to confine a user, and the keys that it leaves to that user.</summary>
/// <param name="Rules">Its ACL rules.</param>
/// <param name="Selected">The database in which it works.</param>
/// <param name="Databases">Its databases; null for all.</param>
/// <param name="Prefix">The beginning of its keys.</param>
internal sealed record ConfinedUser(string Rules, int Selected, int[]? Databases, string Prefix = "")
{
    private const string Commands = "&* +@all -@admin";

    /// <summary>As in Redis, they ignore key patterns.</summary>
    private static readonly string[] OnWholeDatabases = ["flushall", "flushdb", "swapdb"];

    /// <summary>As in Redis, they list the keys of a database whatever the patterns are.</summary>
    private static readonly string[] ListingKeys = ["info", "keys", "randomkey", "scan"];

    /// <summary>Their counts and sizes include the keys of others.</summary>
    private static readonly string[] WithTotals =
        ["dbsize", "ft.info", "kvshards|status", "memory|doctor", "memory|stats"];

    /// <summary>As in Redis, they are refused if a series of others has the labels.</summary>
    private static readonly string[] ByLabels = ["ts.mget", "ts.mrange", "ts.mrevrange"];

    public static ConfinedUser Unconfined { get; } = new($"~* {Commands}", Selected: 0, Databases: null);

    public static Dictionary<string, ConfinedUser> ByKind { get; } = new(StringComparer.Ordinal)
    {
        ["db="] = new($"~* {Commands} db=3", Selected: 3, Databases: [3]),
        ["+select|3"] = new($"~* {Commands} -select +select|3", Selected: 3, Databases: [0, 3]),
        ["no SELECT"] = new($"~* {Commands} -select", Selected: 0, Databases: [0])
        {
            MayChangeMore = ["copy", "flushall", "move", "swapdb"],
        },
        ["key pattern"] = new($"~own:* {Commands}", Selected: 0, Databases: null, Prefix: "own:")
        {
            MayChangeMore = OnWholeDatabases,
            MaySeeNames = ListingKeys,
            MaySeeTotals = WithTotals,
        },
        ["selector"] = new($"(~own:* {Commands} db=0)", Selected: 0, Databases: [0], Prefix: "own:")
        {
            MayChangeMore = OnWholeDatabases,
            MaySeeNames = ListingKeys,
            MaySeeTotals = WithTotals,
        },
    };

    /// <summary>The commands with which Redis's rules let such a user change other keys. They are not sent.</summary>
    public string[] MayChangeMore { get; private init; } = [];

    /// <summary>All commands that reach further than the user's own keys.</summary>
    public IEnumerable<string> Exceptions => [.. MayChangeMore, .. MaySeeNames, .. MaySeeTotals, .. ByLabels];

    private string[] MaySeeNames { get; init; } = ["info"];

    private string[] MaySeeTotals { get; init; } = ["kvshards|status", "memory|doctor", "memory|stats"];

    /// <summary>Whether two replies that differ tell the user no more about other keys than it may know.</summary>
    public bool MayTellApart(string command, string reply, string otherReply)
    {
        if (command == "acl|genpass" || MaySeeNames.Contains(command))
            return true;
        if (MaySeeTotals.Contains(command))
            return reply.Where(char.IsLetter).SequenceEqual(otherReply.Where(char.IsLetter));
        return Prefix.Length > 0 && ByLabels.Contains(command)
            && reply.Contains("NOPERM TSDB", StringComparison.Ordinal);
    }

    public bool Owns(int database, string key) =>
        Databases?.Contains(database) != false && key.StartsWith(Prefix, StringComparison.Ordinal);
}
