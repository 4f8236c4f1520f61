using System.Globalization;
using System.Net;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Arguments;

/// <summary>The server and the database, named as in redis-cli: <c>-h</c>, <c>-p</c>, <c>-n</c> and a URL.</summary>
internal sealed record TargetOptions
{
    public string? Host { get; init; }

    public string? Port { get; init; }

    public string? Url { get; init; }

    public int? Database { get; init; }

    public static bool IsUrl(string word) => word.Contains("://", StringComparison.Ordinal);

    /// <summary>The value of <c>-h</c>, without the brackets of an IPv6 address.</summary>
    /// <exception cref="UsageException">It is no host, so neither the resolver nor an error may see it.</exception>
    public static string HostOf(string text)
    {
        var host = text.Trim('[', ']');
        var isName = host is [not '-', ..] && host.All(static c => char.IsLetterOrDigit(c) || c is '.' or '-' or '_');
        var isAddress = !text.Contains("]:", StringComparison.Ordinal) && IPAddress.TryParse(host, out _);
        return isName || isAddress
            ? host
            : throw new UsageException("-h takes a host's name or address; give a port with -p, and a URL with -u");
    }

    public static int DatabaseOf(string option, string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new UsageException($"{option} takes the number of a database, such as 3");

    /// <summary>Puts the endpoint, the database and a URL's login into <paramref name="line"/>.</summary>
    /// <exception cref="UsageException">The server is named twice, or its address is malformed.</exception>
    public CommandLine ApplyTo(CommandLine line)
    {
        var hasAddress = Host is not null || Port is not null;
        bool[] forms = [hasAddress, Url is not null, line.Endpoint is not null];
        if (forms.Count(static isGiven => isGiven) > 1)
            throw new UsageException("name the server once: with -h and -p, with a URL, or with --at");
        line = line with { Database = Database };
        if (hasAddress)
            return line.At(Address());
        // As in redis-cli, the word in redis://WORD@host is a password that overrides REDISCLI_AUTH.
        var filePassword = line.HasPasswordFile ? line.Access.Password : null;
        return Url is null ? line : WithUrl(line, SourceUrl.Parse(Url, filePassword));
    }

    private Endpoint Address()
    {
        var standard = ClusterArguments.DefaultEndpoint;
        if (Port is null && Host!.All(char.IsAsciiDigit))
            throw new UsageException("-h takes a host's name or address; give a port with -p");
        if (Port is null)
            return standard with { Host = Host! };
        return Port.Length > 0 && Port.All(char.IsAsciiDigit)
            ? Endpoint.Take([Port], out _) with { Host = Host ?? standard.Host }
            : throw new UsageException("-p takes a port, such as 6101");
    }

    // Options supply what the URL leaves out.
    private static CommandLine WithUrl(CommandLine line, SourceUrl url)
    {
        var (named, given) = (url.Endpoint.Access, line.Access);
        return line with
        {
            Endpoint = url.Endpoint,
            Database = line.Database ?? (url.Database is 0 ? null : url.Database),
            Access = named with
            {
                User = named.User == "default" ? given.User : named.User,
                Password = named.Password ?? (given.Password is "" ? null : given.Password),
                Tls = named.Tls || given.Tls,
                IsInsecure = named.IsInsecure || given.IsInsecure,
                Authorities = named.Authorities ?? given.Authorities,
                Certificate = named.Certificate ?? given.Certificate,
                Key = named.Key ?? given.Key,
            },
        };
    }
}
