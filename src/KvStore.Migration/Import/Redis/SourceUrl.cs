using System.Globalization;
using System.Text.RegularExpressions;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Import.Redis;

/// <summary>
/// The server to import from. It shares no login or TLS option with the target.
/// <code>
/// url    = scheme "://" [ [ user ] [ ":" password ] "@" ] host [ ":" port ] [ "/" db ] [ "?" options ]
/// scheme = ( "redis" | "valkey" ) [ "s" ]
/// option = "cacert=" file | "cert=" file | "key=" file | "insecure"                  with TLS, joined by "&amp;"
/// </code>
/// </summary>
/// <param name="Endpoint">The server and the login.</param>
/// <param name="Database">The only database to read; null for all.</param>
internal sealed partial record SourceUrl(Endpoint Endpoint, int? Database)
{
    public const string PasswordVariable = "KV_SOURCE_PASSWORD";

    private const int DefaultPort = 6379;

    // Errors do not quote the URL: in one that is malformed, any part may be the password.
    private const string Malformed = "the server's URL is not redis://[user[:password]@]host[:port][/db], "
        + "or rediss:// with the same and ?cacert=FILE&cert=FILE&key=FILE&insecure";

    // The login extends to the last "@" that a host follows, so a password need not escape anything but "%".
    [GeneratedRegex(
        """
        ^(redis|valkey)(?<tls>s)?://
        ( (?<user>[^:]*?) (:(?<password>.*))? @ )?
        ( (?<host>[\w.-]+) | \[(?<host>[0-9a-f:.]+)\] ) (:(?<port>[0-9]{1,5}))? (/(?<db>[0-9]{1,9})?)?
        (?(tls) ( \? ( (cacert=(?<cacert>[^&@]+) | cert=(?<cert>[^&@]+) | key=(?<key>[^&@]+) | (?<insecure>insecure))
                       (&|\z) )+ )? )
        \z
        """,
        RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Grammar { get; }

    /// <summary>Parses a URL.</summary>
    /// <param name="url">Its parts may be percent-encoded.</param>
    /// <param name="defaultPassword">The value of <see cref="PasswordVariable"/>.</param>
    /// <exception cref="UsageException">The URL is malformed.</exception>
    public static SourceUrl Parse(string url, string? defaultPassword)
    {
        var match = Grammar.Match(url);
        var port = Number("port") ?? DefaultPort;
        if (!match.Success || port is 0 or > ushort.MaxValue)
            throw new UsageException(Malformed);
        var (user, password) = (Text("user"), Text("password") ?? (defaultPassword is "" ? null : defaultPassword));
        // As in redis-cli, a single word before the "@" is the password, unless there is another.
        if (password is null && user is { Length: > 0 })
            (user, password) = (null, user);
        var access = new AccessOptions
        {
            User = string.IsNullOrEmpty(user) ? "default" : user,
            Password = password,
            Tls = Text("tls") is not null,
            Authorities = Text("cacert"),
            Certificate = Text("cert"),
            Key = Text("key"),
            IsInsecure = Text("insecure") is not null,
        };
        return new(new Endpoint(Text("host")!, port) { Access = access }, Number("db"));

        string? Text(string name) =>
            match.Groups[name].Success ? Uri.UnescapeDataString(match.Groups[name].Value) : null;

        int? Number(string name) => Text(name) is { } digits ? int.Parse(digits, CultureInfo.InvariantCulture) : null;
    }
}
