using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Tracking;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Remote.Caller;

/// <summary>
/// CLIENT TRACKING for reads on another node of this group. This node gets the same writes, so it tracks the keys
/// itself. It cannot know the keys of a script, so the callee tracks the requests that have one.
/// </summary>
internal sealed class LocalTracking(ClientTracking tracking)
{
    /// <summary>Tracks the keys of a command that is about to be forwarded.</summary>
    public void Track(ClientSession session, CommandSpec spec, RequestArguments arguments)
    {
        if (spec.Name == "flushdb")
            tracking.OnFlushing(session);
        if (session.Tracking is not { TracksReads: true } reader)
            return;
        foreach (var key in KeysOf(spec, arguments))
            tracking.Remember(reader, key);
    }

    /// <summary>Invalidates the keys of a command that has already run, for which tracking began too late.</summary>
    public void Invalidate(ClientSession session, CommandSpec spec, RequestArguments arguments)
    {
        if (session.Tracking is not { } reader)
            return;
        if (spec.IsScript)
            tracking.Invalidate(reader, keys: null);
        else if (KeysOf(spec, arguments) is { Count: > 0 } keys)
            tracking.Invalidate(reader, keys);
    }

    private static List<byte[]> KeysOf(CommandSpec spec, RequestArguments arguments)
    {
        List<byte[]> keys = [];
        if (!spec.Has(CommandFlags.ReadOnly))
            return keys;
        foreach (var i in spec.KeysIn(arguments))
            keys.Add(arguments[i].ToArray());
        return keys;
    }
}
