using KvStore.Commands.Execution;
using KvStore.Core.Memory;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Tracking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// CLIENT TRACKING for reads on another node of this group. This node gets the same writes, so it tracks the keys
/// itself. It cannot know the keys of a script, so the callee tracks the requests that have one.
/// </summary>
internal sealed class LocalTracking(ClientTracking tracking, Replica replica)
{
    private byte[] _name = [];

    /// <summary>
    /// Holds the invalidations that a request to the leader may cause, if NOLOOP must drop them or if its command may
    /// block. Those of other requests wait in the connection's queue.
    /// </summary>
    public void Hold(SessionHandle handle, ref readonly CommandContext context)
    {
        var (spec, reader) = (context.Spec, context.Session.Tracking!);
        HashSet<byte[]>? only = null;
        if (spec.Has(CommandFlags.Blocking) ? !spec.Writes : !reader.SkipsOwnWrites)
            return;
        if (spec.Has(CommandFlags.Blocking))
        {
            only = new(BytesComparer.Instance);
            foreach (var i in spec.DeclaredKeysIn(context.Arguments))
                only.Add(context[i].ToArray());
        }
        tracking.BeginHold(reader, handle.Held = new(only));
    }

    /// <summary>Tracks the keys of a command that is about to be forwarded.</summary>
    public void Track(SessionHandle handle, CommandSpec spec, RequestArguments arguments)
    {
        var session = handle.Client.Session;
        if (spec.FlushesSelected)
            tracking.OnFlushing(session);
        if (session.Tracking is not { } reader)
            return;
        foreach (var key in KeysOf(spec, arguments))
        {
            // The leader's clock may be behind, so that it returns a value whose expiry this node has already reported.
            if (MayCache(reader, key) && HasLapsed(new(session.Database, key)))
                tracking.Invalidate(reader, [key]);
            if (!reader.TracksReads)
                continue;
            tracking.Remember(reader, key);
            handle.Held?.HasReads = true;
        }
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

    private static bool MayCache(TrackingState reader, byte[] key) => reader.Mode == TrackingMode.Broadcast
        ? reader.Prefixes.Count == 0 || reader.Prefixes.Exists(prefix => key.AsSpan().StartsWith(prefix))
        : reader.TracksReads;

    private bool HasLapsed(StorageKey key) => replica.Data.Live.HasLapsed(key.In(ref _name));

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
