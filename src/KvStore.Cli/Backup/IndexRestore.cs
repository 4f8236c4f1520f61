using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Core.Backup;

namespace KvStore.Cli.Backup;

/// <summary>
/// Restores search indexes and aliases by repeating their commands. Those that only the cluster has are kept, as
/// function libraries are.
/// </summary>
internal sealed class IndexRestore(CommandLine line, Terminal terminal, NodeConnection connection)
{
    /// <summary>Returns false if the node refused any.</summary>
    /// <param name="saved">The definitions of a verified backup.</param>
    /// <param name="replaces">Whether they replace others of the same name.</param>
    public async Task<bool> RunAsync(IReadOnlyList<byte[]> saved, bool replaces)
    {
        if (saved.Count == 0)
            return true;
        var present = (await connection.SendAsync("KVDATA", "EXPORT", "0", "SOURCE")).Find("indexes")?.Items;
        var known = present?.Select(static other => Encoding.Latin1.GetString(other.Bytes.Span))
            .ToHashSet(StringComparer.Ordinal);
        var isComplete = true;
        foreach (var bytes in saved.OrderBy(static bytes => IsAlias(bytes)))
        {
            // An equal index need not be built again. Nor is one replaced whose aliases this user cannot see.
            var differs = !known?.Contains(Encoding.Latin1.GetString(bytes));
            isComplete &= await PutAsync(bytes, replaces && differs == true, mayExist: !replaces || differs == false);
        }

        // Replacing an index has dropped its aliases.
        foreach (var alias in (present ?? []).Where(static other => IsAlias(other.Bytes)))
            isComplete &= await PutAsync(alias.Bytes, replaces: false, mayExist: true);
        return isComplete;
    }

    private static bool IsAlias(ReadOnlyMemory<byte> bytes) => StoredCommands.Decode(bytes)[0][0] == "FT.ALIASADD";

    private async Task<bool> PutAsync(ReadOnlyMemory<byte> bytes, bool replaces, bool mayExist)
    {
        var (commands, isAlias) = (StoredCommands.Decode(bytes), IsAlias(bytes));
        var name = commands[0][1];
        var reply = await SendAsync(commands);
        var exists = reply.ToString() is "Index already exists" or "Alias already exists";
        if (exists && mayExist)
            return true;
        if (exists && replaces)
            reply = await SendAsync([[isAlias ? "FT.ALIASDEL" : "FT.DROPINDEX", name], .. commands]);

        var what = $"{(isAlias ? "alias" : "index")} {Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(name))}";
        if (reply.IsError)
            terminal.WriteError($"kv: {what} was not restored: {reply}");
        else if (!line.Json)
            terminal.WriteLine($"{what} restored");
        return !reply.IsError;
    }

    // Returns the first error, or the last reply.
    private async Task<Reply> SendAsync(IReadOnlyList<string[]> commands)
    {
        for (var i = 0; ; i++)
        {
            var reply = await connection.SendAsync([.. commands[i].Select(Encoding.Latin1.GetBytes)]);
            if (reply.IsError || i == commands.Count - 1)
                return reply;
        }
    }
}
