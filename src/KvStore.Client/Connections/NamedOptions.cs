using System.Globalization;

namespace KvStore.Client;

/// <summary>The <c>name=value</c> options of a connection string. Errors never quote a value.</summary>
internal sealed class NamedOptions
{
    /// <summary>Options of StackExchange.Redis that have no counterpart here.</summary>
    private static readonly string[] Ignored =
    [
        "abortConnect", "allowAdmin", "configChannel",
        "configCheckSeconds", "connectMode", "connectRetry", "defaults", "highIntegrity", "highPriorityThreads",
        "keepAlive", "maintMovingEndpointType", "maintNotifications", "maintPostEventRelaxed", "maintRelaxedTimeout",
        "maintRelaxedWindowMax", "maxLeased", "maxReplicaFallbackLag", "maxReplicaLag", "maxReplySize",
        "preserveAsyncOrder", "protocol", "proxy", "resolveDns", "responseTimeout", "sentinelPassword", "sentinelUser",
        "serviceName", "setlib", "sharedSubscriptionConnection", "sslProtocols", "tcpKeepAlive", "tiebreaker",
        "topologyRefreshSeconds", "version", "writeBuffer",
    ];

    /// <summary>Ignoring one of these would use other keys, channels or routes than the application means.</summary>
    private static readonly string[] Refused = ["keyPrefix", "channelPrefix", "tunnel"];

    private static readonly string[] SignsOfSecret = ["pass", "pwd", "://"];

    private readonly List<Option> _given = [];

    /// <summary>Whether a password has been read, even under a wrong name. What follows may be a part of it.</summary>
    public bool FollowsSecret { get; private set; }

    /// <summary>Adds an option. Of several with one name, the last counts.</summary>
    public void Add(string name, string value)
    {
        if (name.AsSpan().ContainsAny(":;@/ "))
        {
            throw ConnectionString.Malformed(
                "separate endpoints and options with commas, as in 10.0.0.1:6100,ssl=true");
        }
        var mayQuote = !FollowsSecret && name.All(char.IsAsciiLetter);
        _given.Add(new(name, value, mayQuote ? $"option '{name}'" : $"option {_given.Count + 1}"));
        // After a wrong separator, the password's name is in this value.
        var names = $"{name}={value[..(value.LastIndexOf('=') + 1)]}";
        FollowsSecret |= Array.Exists(SignsOfSecret, sign => names.Contains(sign, StringComparison.OrdinalIgnoreCase));
    }

    public void ApplyTo(KvClientOptions options)
    {
        options.User = TakeText("user");
        options.Password = TakeText("password");
        options.UseTls = TakeFlag("ssl") | TakeFlag("tls");
        options.TlsHost = TakeText("sslHost");
        // A node refuses other characters, and with them the connection.
        options.Name = TakeText("name") is { } name ? string.Concat(name.Where(c => c is > ' ' and <= '~')) : null;
        options.Database = TakeDatabase("defaultDatabase", TakeDatabase("db", 0));
        options.ConnectTimeout = TakeTime("connectTimeout", options.ConnectTimeout);
        options.ReplyTimeout = TakeTime("asyncTimeout", TakeTime("syncTimeout", options.ReplyTimeout));
        options.DiscoversNodes = TakeFlag("discoversNodes");
        options.PrefersLeader = TakeFlag("prefersLeader", otherwise: true);
        options.ResumesSessions = TakeFlag("resumesSessions", otherwise: true);
        options.Consistency = TakeLevel("consistency");
        if (Array.Find(Refused, name => TakeText(name) is not null) is { } refused)
            throw ConnectionString.Malformed($"{refused} is not supported");
        if (TakeFlag("checkCertificateRevocation"))
            throw ConnectionString.Malformed("checkCertificateRevocation is not supported");
        if (_given.Find(static option => !IsIgnored(option.Name)) is not { } unknown)
            return;
        var advice = FollowsSecret ? ", and put a password with a comma in a URL" : "";
        throw ConnectionString.Malformed($"{unknown.Label} is unknown: check the spelling{advice}");
    }

    // StackExchange.Redis renames a command with $NAME=OTHER.
    private static bool IsIgnored(string name) =>
        name.StartsWith('$') || Ignored.Contains(name, StringComparer.OrdinalIgnoreCase);

    private static bool? Flag(string text) => text.ToLowerInvariant() switch
    {
        "true" or "yes" or "1" => true,
        "false" or "no" or "0" => false,
        _ => null,
    };

    private static int? Integer(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static KvConsistency? Level(string text) =>
        text.All(char.IsAsciiLetter) && Enum.TryParse(text, ignoreCase: true, out KvConsistency level) ? level : null;

    // Returns the last value; empty if there is none.
    private string Take(string name, Predicate<string> isValid, string expected)
    {
        var all = _given.FindAll(option => option.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        _given.RemoveAll(all.Contains);
        return all.TrueForAll(option => isValid(option.Value))
            ? all.LastOrDefault()?.Value ?? ""
            : throw ConnectionString.Malformed($"{name} must be {expected}");
    }

    private string? TakeText(string name) => Take(name, static _ => true, "text") is { Length: > 0 } text ? text : null;

    private bool TakeFlag(string name, bool otherwise = false) =>
        Flag(Take(name, static text => Flag(text) is not null, "true or false")) ?? otherwise;

    private TimeSpan TakeTime(string name, TimeSpan otherwise)
    {
        var text = Take(name, static t => t.Length == 0 || Integer(t) is not null, "a whole number of milliseconds");
        return Integer(text) is int ms and > 0 ? TimeSpan.FromMilliseconds(ms) : otherwise;
    }

    private int TakeDatabase(string name, int otherwise)
    {
        var text = Take(
            name,
            static t => t.Length == 0 || Integer(t) is >= -1 and <= KvClientOptions.MaxDatabase,
            $"a number from 0 to {KvClientOptions.MaxDatabase}");
        return Integer(text) is int number and >= 0 ? number : otherwise;
    }

    private KvConsistency? TakeLevel(string name) => Level(Take(
        name, static t => t.Length == 0 || Level(t) is not null, "default, one, leader, quorum, all or linearizable"));

    private sealed record Option(string Name, string Value, string Label);
}
