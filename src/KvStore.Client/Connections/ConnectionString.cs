namespace KvStore.Client;

/// <summary>
/// Splits a connection string into endpoints and options. Any part of a malformed string may belong to a password, so
/// no error quotes it, and only <c>host:port</c> counts as an endpoint after a password.
/// <code>
/// list = [ "encode=%," ] ( endpoint | option ) { "," ( endpoint | option ) }
/// url  = scheme "://" [ user [ ":" password ] "@" ] endpoint { "," endpoint } [ "/" database ]
///        [ "?" option { "&amp;" option } ]
/// unix = "unix://" [ user [ ":" password ] "@" ] absolute-path [ "?" option { "&amp;" option } ]
/// </code>
/// </summary>
internal static class ConnectionString
{
    /// <summary>The port that other clients assume for the same URL.</summary>
    private const int UrlPort = 6379;

    public static KvClientOptions Parse(string text) => Parse(text, new());

    /// <summary>Parses a string whose own options follow some others.</summary>
    public static KvClientOptions Parse(string text, NamedOptions named)
    {
        var options = new KvClientOptions();
        var (scheme, rest) = Cut(text.Trim(), "://");
        if (rest is not null && scheme.All(char.IsAsciiLetter))
            ParseUrl(options, named, scheme, rest);
        else
            ParseList(options, named, text);
        return options.Endpoints.Count > 0 ? options : throw Malformed($"it has no endpoint: {KvEndpoint.Advice}");
    }

    /// <summary>The error for a malformed string. The reason must not quote a value.</summary>
    public static FormatException Malformed(string reason) => new($"invalid connection string: {reason}");

    private static void ParseList(KvClientOptions options, NamedOptions named, string text)
    {
        var parts = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        // StackExchange.Redis 4 begins with this if a value has a comma, a percent sign or a space at an end.
        var isEncoded = parts is [var first, ..] && first.Equals("encode=%", StringComparison.OrdinalIgnoreCase);
        string Decode(string part) => isEncoded ? Uri.UnescapeDataString(part) : part;
        foreach (var part in parts.Skip(isEncoded ? 1 : 0))
        {
            if (Cut(part, "=") is (var name, { } value))
                named.Add(name.Trim(), Decode(value.Trim()));
            else if (named.FollowsSecret)
                AddEndpointAfterSecret(options, Decode(part));
            else
                AddEndpoint(options, Decode(part), KvEndpoint.UsualPort);
        }
        named.ApplyTo(options);
    }

    private static void ParseUrl(KvClientOptions options, NamedOptions named, string scheme, string rest)
    {
        scheme = scheme.ToLowerInvariant();
        var isTls = scheme switch
        {
            "redis" or "valkey" or "unix" => false,
            "rediss" or "valkeys" => true,
            _ => throw Malformed("a URL must begin with redis:// or rediss://, or unix:// for a socket"),
        };
        // The last @ ends the login, so that an unescaped @ or / in a password does not begin the host.
        var at = rest.LastIndexOf('@');
        if (at >= 0)
            AddLogin(named, rest[..at]);
        var (location, query) = Cut(rest[(at + 1)..], "?");
        if (scheme == "unix")
            AddSocket(options, Uri.UnescapeDataString(location));
        else
            AddHosts(options, named, location);
        foreach (var part in (query ?? "").Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var (name, value) = Cut(part, "=");
            named.Add(name, Uri.UnescapeDataString(value ?? throw Malformed("write a URL's options as name=value")));
        }
        named.ApplyTo(options);
        options.UseTls |= isTls;
    }

    private static void AddHosts(KvClientOptions options, NamedOptions named, string location)
    {
        var (hosts, database) = Cut(location, "/");
        foreach (var host in hosts.Split(','))
            AddEndpoint(options, Uri.UnescapeDataString(host), UrlPort);
        if (!string.IsNullOrEmpty(database))
            named.Add("defaultDatabase", database);
    }

    // An = suggests an option, such as a password, which errors would quote as part of the path.
    private static void AddSocket(KvClientOptions options, string path) =>
        options.Endpoints.Add(Path.IsPathRooted(path) && !path.AsSpan().ContainsAny('=', '\0')
            ? new KvEndpoint(path, Port: 0)
            : throw Malformed("write a socket's absolute path and its options as in unix:///run/kv.sock?db=1"));

    private static void AddLogin(NamedOptions named, string login)
    {
        if (HasOptionOrUrl(login))
            throw Malformed("the URL's host is ambiguous: write one URL, and percent-escape its password and options");
        var (user, password) = Cut(login, ":");
        named.Add("user", Uri.UnescapeDataString(user));
        if (password is not null)
            named.Add("password", Uri.UnescapeDataString(password));
    }

    private static void AddEndpoint(KvClientOptions options, string text, int defaultPort) =>
        options.Endpoints.Add(KvEndpoint.TryParse(text, defaultPort)
            ?? throw Malformed($"endpoint {options.Endpoints.Count + 1} is malformed: {KvEndpoint.Advice}"));

    // Without a port, it may be the rest of the password.
    private static void AddEndpointAfterSecret(KvClientOptions options, string text) =>
        options.Endpoints.Add(KvEndpoint.TryParse(text, defaultPort: 0) ?? throw Malformed(
            $"endpoint {options.Endpoints.Count + 1} follows the password, so it needs a port. "
            + "If the password has a comma, use a redis:// URL or KvClientOptions.Password"));

    private static (string Before, string? After) Cut(string text, string separator) =>
        text.Split(separator, 2) is [var before, var after] ? (before, after) : (text, null);

    // Before an @, these suggest that it is in an option's value or in a second URL.
    private static bool HasOptionOrUrl(string login) =>
        login.AsSpan(0, login.LastIndexOf('=') + 1).ContainsAny("?,;& ")
        || login.Contains("password=", StringComparison.OrdinalIgnoreCase)
        || login.Contains("://", StringComparison.Ordinal);
}
