using System.Globalization;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Core.Storage;
using KvStore.DataTypes.Json;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Protocol.Text;

namespace KvStore.Cli.Verbs;

/// <summary>Runs <c>kv conflicts</c>: the last writes that lost to another which did not know of them.</summary>
internal sealed class ConflictsCommand(CommandLine line, Terminal terminal)
{
    private const string UsualCount = "10";

    /// <summary>Prints them and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        var count = line.Data!.Words.Count > 0 ? line.Data.Words[0] : UsualCount;
        if (!uint.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            throw new UsageException($"conflicts takes a count, not '{count}'");
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var conflicts = await connection.AskAsync("CONFLICTS", count);
        if (line.Json)
            return ReplyOutput.Print(conflicts, line, terminal);
        foreach (var conflict in conflicts.Items)
            terminal.WriteLine(Line(conflict));
        if (conflicts.Items.Count == 0)
            terminal.WriteLine("no conflicts");
        return ExitCode.Ok;
    }

    // Whatever fields there are: those of a node of another version are better than none.
    private static string Line(Reply conflict)
    {
        if (conflict.Find("key") is not { } key)
            return conflict.ToString();
        var at = conflict.Find("at-ms") is { Kind: ReplyKind.Integer } ms
            ? $"{DateTimeOffset.FromUnixTimeMilliseconds(ms.Integer):yyyy-MM-ddTHH:mm:ss.fffZ} | "
            : "";
        var possible = conflict.Find("possible") is { Integer: not 0 } ? " | possible" : "";
        var field = conflict.Find("field") is { Kind: ReplyKind.Bulk } name
            ? $" {EntryText.OfMember(TypeOf(conflict), name.Bytes.Span)}"
            : "";
        var database = conflict.Find("database") is { Integer: > 0 } number
            ? $" in database {number.Integer}"
            : "";
        return $"{at}{EntryText.Of(key.Bytes.Span)}{field}{database} | {Write(conflict, "winner")} won over {Write(conflict, "loser")}{possible}";
    }

    private static KeyType TypeOf(Reply conflict) => conflict.Find("type")?.ToString() switch
    {
        "set" => KeyType.Set,
        "zset" => KeyType.SortedSet,
        "list" => KeyType.List,
        "stream" => KeyType.Stream,
        "string" => KeyType.Chunks,
        JsonType.TypeName => KeyType.Json,
        "hash" or "none" or null => KeyType.Hash,
        _ => KeyType.Module,
    };

    private static string Write(Reply conflict, string which)
    {
        var origin = conflict.Find(which + "-origin")?.ToString() ?? "";
        return (conflict.Find(which)?.ToString() ?? "?") + (origin.Length > 0 ? $" of {origin}" : "");
    }
}
