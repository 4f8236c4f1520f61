using System.Globalization;
using KvStore.Backup.Publishing;
using KvStore.Cli.Arguments;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Export.Follow;

/// <summary>Connects to the cluster, and asks the questions that both it and the target answer.</summary>
internal static class Servers
{
    private static readonly ServerRole Cluster =
        new("the source", $"set {AccessOptions.PasswordVariable}, or use --password-file");

    /// <summary>Connects to a node, which then answers for all groups.</summary>
    /// <param name="line">Names the node.</param>
    /// <param name="readLevel">The level of reads, unless the command line has one or the user may not choose.</param>
    public static async Task<SourceNode> OpenSourceAsync(CommandLine line, string readLevel)
    {
        var node = await SourceNode.OpenAsync(line.Endpoint!, line.Timeout, Cluster);
        try
        {
            if (line.Consistency is { } level)
                await node.AskAsync("CONSISTENCY", $"{level}");
            else
                await node.SendAsync("CONSISTENCY", "READ", readLevel);
            return node;
        }
        catch
        {
            node.Dispose();
            throw;
        }
    }

    /// <summary>Whether another attempt, perhaps at another node, may succeed.</summary>
    public static bool IsTemporary(Exception error) => error is NoConnectionException
        || (error is FailedException { Refusal: { } refusal } && (KeyPublisher.IsTemporary($"{refusal}")
            || WatchErrors.RemedyFor(new KvErrorException(refusal)) != WatchRemedy.None));

    /// <summary>Whether a reply of KVWATCH says that the cursor is lost.</summary>
    public static bool IsReset(Reply page) =>
        page.IsError && WatchErrors.RemedyFor(new KvErrorException(page)) == WatchRemedy.List;

    /// <summary>A cursor at the end of the log. The log has all databases, so it is valid in each.</summary>
    public static async Task<string> EndOfLogAsync(this SourceNode source) =>
        $"{(await source.AskAsync("KVWATCH", "", "$")).Items[0]}";

    public static async Task<long> NowMsAsync(this SourceNode server) =>
        (await server.AskAsync("TIME")).Items is [var seconds, var microseconds]
            ? (1000 * (long)seconds.Value) + ((long)microseconds.Value / 1000)
            : throw new FailedException($"{server.Endpoint} sent an invalid reply to TIME");

    public static async Task<ILookup<string, string>> InfoAsync(this SourceNode server, string section) =>
        FieldsOf(await server.AskAsync("INFO", section));

    public static ILookup<string, string> FieldsOf(Reply info) =>
        $"{info}".Split('\n')
            .Select(static line => line.TrimEnd().Split(':', 2))
            .ToLookup(static parts => parts[0], static parts => parts[^1], StringComparer.Ordinal);

    /// <summary>The databases that have keys. A node hears of those in other groups a little later.</summary>
    public static async Task<List<int>> UsedDatabasesAsync(this SourceNode server) =>
        DatabasesOf(await server.AskAsync("INFO", "keyspace"));

    public static List<int> DatabasesOf(Reply info) =>
    [
        .. from field in FieldsOf(info)
           where field.Key.StartsWith("db", StringComparison.Ordinal)
           select int.Parse(field.Key.AsSpan(2), CultureInfo.InvariantCulture),
    ];
}
