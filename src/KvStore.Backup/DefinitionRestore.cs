using System.Text;
using KvStore.Client;
using KvStore.Core.Backup;

namespace KvStore.Backup;

/// <summary>
/// Restores function libraries, search indexes and aliases by repeating their commands. Those that only the cluster has
/// are kept. Run it after the keys, which a refused library must not keep from being restored.
/// </summary>
/// <param name="send">Runs a command. The reply may be an error.</param>
/// <param name="onRestored">Gets a line for each that was restored.</param>
/// <param name="onRefused">Gets a line for each that was refused.</param>
public sealed class DefinitionRestore(
    Func<IReadOnlyList<byte[]>, Task<Reply>> send, Action<string> onRestored, Action<string> onRefused)
{
    /// <summary>The number that were written.</summary>
    public int Restored { get; private set; }

    /// <summary>Returns false if the node refused any.</summary>
    /// <param name="libraries">The libraries of a verified backup.</param>
    /// <param name="indexes">Its indexes and aliases.</param>
    /// <param name="replaces">Whether they replace others of the same name.</param>
    public async Task<bool> RunAsync(IReadOnlyList<byte[]> libraries, IReadOnlyList<byte[]> indexes, bool replaces)
    {
        var hasLibraries = await LoadLibrariesAsync(libraries, replaces);
        return await CreateIndexesAsync(indexes, replaces) && hasLibraries;
    }

    private async Task<bool> LoadLibrariesAsync(IReadOnlyList<byte[]> libraries, bool replaces)
    {
        string[] load = replaces ? ["FUNCTION", "LOAD", "REPLACE"] : ["FUNCTION", "LOAD"];
        var isComplete = true;
        foreach (var code in libraries)
        {
            var reply = await send([.. load.Select(Encoding.ASCII.GetBytes), code]);
            if (!LibraryReplies.SaysExists(reply))
                isComplete &= Report(reply.IsError ? "a function library" : $"function library {reply}", reply);
        }
        return isComplete;
    }

    private async Task<bool> CreateIndexesAsync(IReadOnlyList<byte[]> saved, bool replaces)
    {
        if (saved.Count == 0)
            return true;
        var present = (await SendAsync([["KVDATA", "EXPORT", "0", "SOURCE"]])).Find("indexes")?.Items;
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
        return Report(what, reply);
    }

    private bool Report(string what, Reply reply)
    {
        if (reply.IsError)
            onRefused($"{what} was not restored: {reply}");
        else
            onRestored($"{what} restored");
        Restored += reply.IsError ? 0 : 1;
        return !reply.IsError;
    }

    // Returns the first error, or the last reply.
    private async Task<Reply> SendAsync(IReadOnlyList<string[]> commands)
    {
        for (var i = 0; ; i++)
        {
            var reply = await send([.. commands[i].Select(Encoding.Latin1.GetBytes)]);
            if (reply.IsError || i == commands.Count - 1)
                return reply;
        }
    }
}
