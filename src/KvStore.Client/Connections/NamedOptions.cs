using System.Globalization;
using static KvStore.Client.ConnectionString;

namespace KvStore.Client;

/// <summary>The <c>name=value</c> options of a connection string. Errors quote only names from this file.</summary>
internal sealed class NamedOptions
{
    /// <summary>Options of StackExchange.Redis that have no counterpart here.</summary>
    private static readonly string[] Ignored =
    [
        "abortConnect", "allowAdmin", "channelPrefix", "checkCertificateRevocation", "configChannel",
        "configCheckSeconds", "connectRetry", "defaults", "highIntegrity", "highPriorityThreads", "keepAlive",
        "maintNotifications", "maintPostEventRelaxed", "maintRelaxedTimeout", "maintRelaxedWindowMax",
        "preserveAsyncOrder", "protocol", "proxy", "resolveDns", "responseTimeout", "sentinelPassword", "sentinelUser",
        "serviceName", "setlib", "sslProtocols", "tcpKeepAlive", "tiebreaker", "topologyRefreshSeconds", "tunnel",
        "version", "writeBuffer",
    ];

    private readonly Dictionary<string, string> _values = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether a password was added, even under a wrong name.</summary>
    public bool HasSecret { get; private set; }

    /// <summary>Adds an option, or replaces an earlier one of that name.</summary>
    public void Add(string name, string value)
    {
        if (name.AsSpan().ContainsAny(":;@/ "))
            throw Malformed("separate endpoints and options with commas, as in 10.0.0.1:6100,ssl=true");
        HasSecret |= name.Contains("pass", StringComparison.OrdinalIgnoreCase)
            || name.Equals("pwd", StringComparison.OrdinalIgnoreCase);
        _values[name] = value;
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
        options.Consistency = TakeLevel("consistency");
        // A misspelled "ssl" would send the password in clear text. An @ suggests a URL that lacks its scheme.
        if (_values.Any(o => !IsIgnored(o.Key) && (HasSecret || o.Value.Contains('@', StringComparison.Ordinal))))
            throw Malformed("an option is unknown: check the spelling, and put a password with a comma in a URL");
    }

    // StackExchange.Redis renames a command with $NAME=OTHER.
    private static bool IsIgnored(string name) =>
        name.StartsWith('$') || Ignored.Contains(name, StringComparer.OrdinalIgnoreCase);

    private string? TakeText(string name) => _values.Remove(name, out var text) && text.Length > 0 ? text : null;

    private bool TakeFlag(string name, bool otherwise = false) =>
        (_values.Remove(name, out var text) ? text.ToLowerInvariant() : null) switch
        {
            null => otherwise,
            "true" or "yes" or "1" => true,
            "false" or "no" or "0" => false,
            _ => throw Malformed($"{name} must be true or false"),
        };

    private int? TakeInteger(string name) => TakeText(name) switch
    {
        null => null,
        var text when int.TryParse(text, CultureInfo.InvariantCulture, out var number) => number,
        _ => throw Malformed($"{name} must be an integer"),
    };

    private TimeSpan TakeTime(string name, TimeSpan otherwise) =>
        TakeInteger(name) is int ms and > 0 ? TimeSpan.FromMilliseconds(ms) : otherwise;

    private int TakeDatabase(string name, int otherwise) => TakeInteger(name) switch
    {
        null or -1 => otherwise,
        int number and >= 0 and <= 15 => number,
        _ => throw Malformed("the database must be a number from 0 to 15"),
    };

    private KvConsistency? TakeLevel(string name) => TakeText(name) switch
    {
        null => null,
        var text when text.All(char.IsAsciiLetter) && Enum.TryParse(text, ignoreCase: true, out KvConsistency level) =>
            level,
        _ => throw Malformed($"{name} must be one, leader, quorum, all or linearizable"),
    };
}
