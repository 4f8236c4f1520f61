using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Slices;

/// <summary>Deletes the keys of one database or of all, in slices. Commands on those wait meanwhile.</summary>
internal sealed class DatabaseFlush(Replica replica, TimeProvider time, int? database) : Removal
{
    // Between two looks at the clock. A key may have a large value to hash, or a thousand members to free.
    private const int KeysPerStep = 8;

    private readonly FlushWalk _walk = replica.Writes.BeginFlush(database);
    private readonly bool _wasLeader = replica.Leadership.IsClaiming;

    /// <summary>True if another node may be accepting writes, which would not wait for this flush.</summary>
    public bool HasLostLock => _wasLeader && !replica.Leadership.IsClaiming;

    /// <summary>Whether a call that uses data may use its keys.</summary>
    public bool Covers(CommandSpec spec, ClientSession session)
    {
        if (database is null || database == session.Database)
            return true;
        if (spec.Has(CommandFlags.Query))
            return database == 0;
        return spec.Reach is Reach.Transfer or Reach.Swap or Reach.Import || spec.Has(CommandTraits.SpansDatabases);
    }

    /// <inheritdoc/>
    public override bool RemoveSlice(ref CommandContext context)
    {
        var slice = new TurnSlice(time);
        do
        {
            _walk.Step(KeysPerStep, Command.RegionIn(replica.Groups));
        }
        while (!_walk.IsOver && !slice.IsOver());
        return _walk.IsOver;
    }

    /// <inheritdoc/>
    protected override void WriteResult(ReplyWriter writer) => writer.Ok();
}
