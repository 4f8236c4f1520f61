using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Core.Memory;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Tracking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Dispatch;

/// <summary>
/// Reports to <see cref="ClientTracking"/> which keys tracking connections read, and which changes are their own. It
/// observes commands only while a client tracks.
/// </summary>
internal sealed class TrackedCommands : ICommandObserver
{
    private readonly ClientTracking _tracking;
    private bool _isLaterSlice;

    // The keys that the running script of a tracking connection has declared, until they are tracked.
    private HashSet<byte[]>? _declared;

    public TrackedCommands(CommandExecutor executor, ClientTracking tracking)
    {
        _tracking = tracking;
        _tracking.ActiveChanged = isActive =>
        {
            if (isActive)
                executor.AddObserver(this);
            else
                executor.RemoveObserver(this);
        };
    }

    /// <summary>Called before each request of a tracking connection, even one that is refused.</summary>
    public void BeginRequest(CommandSpec? spec, ref readonly CommandContext context)
    {
        var session = context.Session;
        if (!session.Command.IsResumed)
        {
            var isClient = spec?.Has(CommandTraits.KeepsCaching) == true
                && spec.Resolve(context.Arguments) is { IsSubcommand: true };
            session.Tracking!.BeginCommand(isClient, session.Transaction is not null);
        }
        _tracking.Flush();
        session.MovePushesTo(context.Reply);
    }

    void ICommandObserver.OnExecuting(ref readonly CommandContext context)
    {
        // NOLOOP covers only commands that name their keys: not FLUSHDB, nor the evictions between a script's calls.
        _tracking.SetWriter(context.Spec is { Writes: true, HasKeys: true } ? context.Session.Tracking : null);
        // The first slice of a long read tracks all its keys, and their invalidations wait for the reply.
        _isLaterSlice = context.Session.Continuation is SlicedReply;
        if (context.Session.Tracking is { TracksReads: true } && context.Spec.IsScript)
            _declared = DeclaredKeys(in context);
    }

    // After the command, because a read that finds its key expired invalidates it.
    void ICommandObserver.OnExecuted(ref readonly CommandContext context)
    {
        _tracking.SetWriter(null);
        if (context.Spec.IsScript)
            _declared = null;
        if (!_isLaterSlice && context.Session.Tracking is { TracksReads: true } reader)
            RememberReads(reader, in context);
        if (!context.IsNested)
            _tracking.Flush();
    }

    private void RememberReads(TrackingState reader, ref readonly CommandContext context)
    {
        if (!context.Spec.Has(CommandFlags.ReadOnly))
            return;
        foreach (var i in context.Spec.KeysIn(context.Arguments))
        {
            _tracking.Remember(reader, context[i]);
            if (_declared is null || _declared.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(context[i]))
                continue;

            // Programs written for Redis 7.0, which tracks only the declared keys, let those stand for the others.
            foreach (var key in _declared)
                _tracking.Remember(reader, key);
            _declared = null;
        }
    }

    private static HashSet<byte[]> DeclaredKeys(ref readonly CommandContext context)
    {
        var keys = new HashSet<byte[]>(BytesComparer.Instance);
        foreach (var i in context.Spec.DeclaredKeysIn(context.Arguments))
        {
            if (context[i].Length <= context.Limits.MaxKeyBytes)
                keys.Add(context[i].ToArray());
        }
        return keys;
    }
}
