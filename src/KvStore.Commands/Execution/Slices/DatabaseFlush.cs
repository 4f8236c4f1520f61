using KvStore.Core.Replication;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution.Slices;

/// <summary>
/// Deletes the keys of consecutive databases in the order of a scan. Keys written meanwhile are deleted too if the scan
/// reaches them later. Sparing those would let a counter or collection that is in use keep its old contents.
/// </summary>
internal sealed class DatabaseFlush(Replica replica, TimeProvider time, int first, int last) : Removal
{
    // Between two looks at the clock. A key may have a large value to hash, or a thousand members to free.
    private const int KeysPerStep = 8;

    private int _database = first;
    private ulong _cursor;

    /// <inheritdoc/>
    public override bool RemoveSlice(ref CommandContext context)
    {
        var slice = new TurnSlice(time);
        do
        {
            _cursor = replica.Writes.DeleteKeys(_database, _cursor, KeysPerStep, Command.RegionIn(replica.Groups));
            if (_cursor == 0 && _database++ == last)
                return true;
        }
        while (!slice.IsOver());
        return false;
    }

    /// <inheritdoc/>
    protected override void WriteResult(ReplyWriter writer) => writer.Ok();
}
