using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Pipeline.Slices;

/// <summary>
/// Deletes the keys of one database or of all, in slices. Keys written meanwhile are deleted too if the scan
/// reaches them later. Sparing those would let a counter or collection that is in use keep its old contents.
/// </summary>
internal sealed class DatabaseFlush(Replica replica, TimeProvider time, int? database) : Removal
{
    // Between two looks at the clock. A key may have a large value to hash, or a thousand members to free.
    private const int KeysPerStep = 8;

    private readonly FlushWalk _walk = replica.Writes.BeginFlush(database);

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
