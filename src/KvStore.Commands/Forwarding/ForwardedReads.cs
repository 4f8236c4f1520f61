using KvStore.Commands.Execution;
using KvStore.Commands.Tracking;
using KvStore.Commands.Views;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Forwarding;

/// <summary>
/// CLIENT TRACKING for reads that run on the leader. The gateway tracks their keys before it sends them, and the
/// invalidations wait for the replies. Of a script it knows only the declared keys, which is what Redis 7.0 tracks.
/// </summary>
internal sealed class ForwardedReads(ClientTracking tracking)
{
    private const int FirstScriptKey = 3;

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
        var isScript = spec.Name is "eval" or "evalsha" or "eval_ro" or "evalsha_ro";
        var declared = isScript && AsciiInteger.TryParse(arguments[2], out var count) ? count : 0;
        List<byte[]> keys = [];
        for (var i = 1; i < arguments.Count; i++)
        {
            if ((i >= FirstScriptKey && i - FirstScriptKey < declared)
                || (spec.Has(CommandFlags.ReadOnly) && spec.IsKey(i, arguments.Count)))
                keys.Add(arguments[i].ToArray());
        }
        return keys;
    }
}
