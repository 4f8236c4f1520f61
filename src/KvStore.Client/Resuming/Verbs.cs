using System.Collections.Frozen;
using System.Text;

namespace KvStore.Client;

/// <summary>A request's effect on its connection.</summary>
internal enum Verb : byte
{
    /// <summary>It must run only once.</summary>
    Other,

    /// <summary>It may run again, and needs no leader.</summary>
    Harmless,

    /// <summary>The same, and the connection remembers it.</summary>
    Setting,

    /// <summary>A setting that changes the user or the levels, to which a session is tied.</summary>
    Login,

    /// <summary>CLIENT CACHING, which belongs to the next request.</summary>
    Prefix,

    Multi,
    Exec,

    /// <summary>DISCARD, or UNWATCH outside a transaction.</summary>
    Unwatch,

    Watch,

    /// <summary>A SELECT that takes effect with its transaction.</summary>
    QueuedSelect,

    Quit,

    /// <summary>SUBSCRIBE, UNSUBSCRIBE and their kin. They may run again.</summary>
    Subscription,

    /// <summary>From here on, another node could not continue the connection, as after MONITOR.</summary>
    Opaque,
}

/// <summary>Reads just enough of a request to find its <see cref="Verb"/>.</summary>
internal static class Verbs
{
    private const int LongestName = 12;

    private static readonly FrozenDictionary<string, Verb>.AlternateLookup<ReadOnlySpan<char>> ByName = new[]
    {
        (Verb.Harmless, "PING ECHO INFO COMMAND ROLE TIME"),
        (Verb.Setting, "SELECT READONLY READWRITE CLIENT KVCLUSTER"),
        (Verb.Login, "AUTH HELLO RESET CONSISTENCY"),
        (Verb.Multi, "MULTI"),
        (Verb.Exec, "EXEC"),
        (Verb.Unwatch, "DISCARD UNWATCH"),
        (Verb.Watch, "WATCH"),
        (Verb.Quit, "QUIT EXIT"),
        (Verb.Subscription, "SUBSCRIBE PSUBSCRIBE SSUBSCRIBE UNSUBSCRIBE PUNSUBSCRIBE SUNSUBSCRIBE"),
        (Verb.Opaque, "MONITOR SYNC PSYNC REPLCONF SHUTDOWN KVSTAGE KVRESUME KVACK KVMARKS KVLISTEN POST HOST:"),
    }.SelectMany(static row => row.Item2.Split(' '), static (row, name) => KeyValuePair.Create(name, row.Item1))
        .ToFrozenDictionary(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>The verb of a whole request, which is an array or a line.</summary>
    public static Verb Of(ReadOnlySpan<byte> request, bool isInTransaction)
    {
        var name = request[0] == '*' ? NameOfArray(request) : NameOfLine(request);
        // A quoted name may be any.
        if (name is [(byte)'"' or (byte)'\'', ..])
            return Verb.Opaque;
        Span<char> upper = stackalloc char[LongestName];
        Ascii.ToUpper(name, upper, out var length);
        if (length < name.Length || !ByName.TryGetValue(upper[..length], out var verb))
            return Verb.Other;
        return (verb, isInTransaction) switch
        {
            (Verb.Harmless, false) or (Verb.Multi, false) or (Verb.Exec or Verb.Quit or Verb.Opaque, _) => verb,
            (Verb.Subscription, _) => isInTransaction ? Verb.Opaque : verb,
            (Verb.Harmless or Verb.Multi or Verb.Watch, true) => Verb.Other,
            // Only an array is sure to have the same words for the node.
            _ when request[0] != '*' && request.ContainsAny("\"'"u8) => Verb.Opaque,
            _ => Refine(verb, WordsOf(request), isInTransaction),
        };
    }

    /// <summary>The words of a request, with a character for each byte.</summary>
    public static string[] WordsOf(ReadOnlySpan<byte> request)
    {
        if (request[0] != '*')
            return Encoding.Latin1.GetString(request).Split([.. " \t\r\n"], StringSplitOptions.RemoveEmptyEntries);
        var words = new List<string>();
        for (var rest = AfterLine(request); !rest.IsEmpty;)
        {
            var length = default(RespScanner).Scan(rest);
            words.Add(Encoding.Latin1.GetString(AfterLine(rest[..length]) is [.. var word, _, _] ? word : []));
            rest = rest[length..];
        }
        return [.. words];
    }

    public static bool Is(this string word, string name) => word.Equals(name, StringComparison.OrdinalIgnoreCase);

    private static Verb Refine(Verb verb, string[] words, bool isInTransaction)
    {
        var subcommand = words.ElementAtOrDefault(1)?.ToUpperInvariant();
        verb = (words[0].ToUpperInvariant(), subcommand) switch
        {
            ("CLIENT", "REPLY") => Verb.Opaque,
            // The other connection has another id at each node.
            ("CLIENT", "TRACKING") when Array.Exists(words, static word => word.Is("REDIRECT")) => Verb.Opaque,
            ("CLIENT", "CACHING") => isInTransaction ? Verb.Other : Verb.Prefix,
            ("CLIENT", "SETNAME" or "SETINFO" or "NO-EVICT" or "NO-TOUCH" or "CAPA" or "TRACKING") => verb,
            ("CLIENT", "ID" or "GETNAME" or "INFO" or "LIST" or "MAINT_NOTIFICATIONS") => Verb.Harmless,
            ("KVCLUSTER", "FORWARD") => verb,
            ("KVCLUSTER", "MYID" or "SLOTS") or ("CONSISTENCY", null) => Verb.Harmless,
            ("CLIENT" or "KVCLUSTER", _) => Verb.Other,
            ("SELECT", _) when isInTransaction => Verb.QueuedSelect,
            ("UNWATCH", _) when isInTransaction => Verb.Other,
            ("DISCARD" or "UNWATCH", not null) => Verb.Other,
            _ => verb,
        };
        return (verb, isInTransaction) switch
        {
            (Verb.Setting or Verb.Login, true) => Verb.Opaque,
            (Verb.Harmless, true) => Verb.Other,
            _ => verb,
        };
    }

    private static ReadOnlySpan<byte> AfterLine(ReadOnlySpan<byte> bytes) => bytes[(bytes.IndexOf((byte)'\n') + 1)..];

    private static ReadOnlySpan<byte> NameOfArray(ReadOnlySpan<byte> request)
    {
        var rest = AfterLine(AfterLine(request));
        return rest[..Math.Max(rest.IndexOf((byte)'\r'), 0)];
    }

    private static ReadOnlySpan<byte> NameOfLine(ReadOnlySpan<byte> line)
    {
        var rest = line.TrimStart(" \t"u8);
        return rest[..rest.IndexOfAny(" \t\r\n"u8)];
    }
}
