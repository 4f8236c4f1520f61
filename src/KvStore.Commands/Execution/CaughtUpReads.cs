using KvStore.Commands.Sessions;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>Decides whether a follower that has caught up with its leader may answer a read.</summary>
internal sealed class CaughtUpReads(Replica replica)
{
    /// <summary>After this many, a batch reads anyway, so that a long repair cannot starve it.</summary>
    private const int MaxExtraBarriers = 32;

    private byte[] _name = [];

    /// <summary>
    /// Has a batch take another barrier, which fetches the writes that are missing before those that came out of order.
    /// Call it before the batch goes on after a wait.
    /// </summary>
    public void Confirm(ClientSession session)
    {
        if (session.IsCaughtUp && replica.Leadership.HasWritesOutOfOrder && ++session.ExtraBarriers <= MaxExtraBarriers)
            session.IsCaughtUp = false;
    }

    /// <summary>Whether a key has expired here. The leader may have renewed it in time, and only it can tell.</summary>
    public bool FindsExpiredKey(CommandSpec spec, in RequestArguments arguments, ClientSession session)
    {
        // XREAD stays here, where it can wait.
        if (!spec.Has(CommandFlags.ReadOnly) || spec.Has(CommandFlags.Blocking))
            return false;
        // The command itself decides whether it uses its keys.
        var (data, hasExpired) = (replica.Data, false);
        (var ignored, data.IgnoresUses) = (data.IgnoresUses, true);
        foreach (var i in spec.KeysIn(arguments))
        {
            hasExpired = data.Live.HasExpired(new StorageKey(session.Database, arguments[i]).In(ref _name));
            if (hasExpired)
                break;
        }

        data.IgnoresUses = ignored;
        return hasExpired;
    }
}
