using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Tracking;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Remote.Caller;

/// <summary>
/// CLIENT TRACKING for reads on another node of this group. This node gets the same writes, so it tracks the keys
/// itself. Of a script it knows only the declared keys, which is what Redis 7.0 tracks.
/// </summary>
internal sealed class LocalTracking(ClientTracking tracking)
{
    /// <summary>Tracks the keys of a command that is about to be forwarded.</summary>
    public void Track(ClientSession session, CommandSpec spec, RequestArguments arguments)
    {
        if (session.Tracking is not { TracksReads: true } reader)
            return;
        foreach (var key in KeysOf(spec, arguments))
            tracking.Remember(reader, key);
    }

    /// <summary>Invalidates the keys of a command that has already run, for which tracking began too late.</summary>
    public void Invalidate(ClientSession session, CommandSpec spec, RequestArguments arguments)
    {
        if (session.Tracking is { } reader && KeysOf(spec, arguments) is { Count: > 0 } keys)
            tracking.Invalidate(reader, keys);
    }

    private static List<byte[]> KeysOf(CommandSpec spec, RequestArguments arguments)
    {
        List<byte[]> keys = [];
        if (!spec.Has(CommandFlags.ReadOnly) && !FlagNames.IsScript(spec))
            return keys;
        foreach (var i in KeyAccess.KeysOf(spec, arguments))
            keys.Add(arguments[i].ToArray());
        return keys;
    }
}
