using System.Runtime.CompilerServices;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Leader;
using KvStore.Core.Replication.Writes;

namespace KvStore.Commands.Execution;

/// <content>Recognises the usual case, in which nothing is in a command's way.</content>
internal sealed partial class Admission
{
    private readonly ClientWrites _writes = views.Replica.Data.Writes;
    private readonly Leadership _leadership = views.Replica.Leadership;

    /// <summary>
    /// True only if <see cref="Decide"/> would do nothing but let the command run. A new check there needs its
    /// condition here.
    /// </summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool RunsAtOnce(CommandSpec spec, ref readonly CommandContext context, ref readonly NodeState state)
    {
        var session = context.Session;
        if (!spec.IsOrdinary || !spec.Accepts(context.Count)
            || session is not { Waiting: null, Transaction: null, IsListener: false, User.MayDoAll: true }
            || state is not { Closed: null, WriteRefusal: null }
            || _groups.IsActive || removals.Count > 0 || waiters.HasOffers || pause.Holds(spec, session)
            || (spec.NeedsRoom && !_writes.HasRoom)
            || (session.Remote is { } remote && (remote.IsInRounds || IsHandedBack(spec, session, remote))))
            return false;
        var level = CommandLevels.Of(spec, context.Arguments, session.Levels);
        return level == ConsistencyLevel.One
            || (level == ConsistencyLevel.Leader && _leadership.IsLeading
                && !_sequencer.IsRecovering() && _sequencer.Undecided is null);
    }

    private bool IsHandedBack(CommandSpec spec, ClientSession session, IRemoteSession remote) =>
        ((remote.IsFull || budget.IsSpent) && session.Waiting is null) || (spec.MayWrite && !MayWrite(remote));
}
