namespace KvStore.Commands.Sessions;

/// <summary>A call's use of the data, which selects one of its connection's levels.</summary>
internal enum CallKind : byte
{
    /// <summary>It uses no data, or only this node's own.</summary>
    Local,

    Read,

    /// <summary>A read that sees the leader's writes by default, such as BF.EXISTS.</summary>
    OrderedRead,

    /// <summary>A transaction that only reads.</summary>
    Reads,

    /// <summary>The same, with an ordered read.</summary>
    OrderedReads,

    // The rest belong on the leader, if their level is at least that.

    /// <summary>A write that does not depend on what it finds, such as SET.</summary>
    BlindWrite,

    /// <summary>A blind write that the leader orders, such as SADD.</summary>
    OrderedWrite,

    /// <summary>A write that depends on what it finds, such as INCR.</summary>
    ReadModifyWrite,

    /// <summary>A script or transaction that may write, or the WATCH before one.</summary>
    Anything,

    /// <summary>A change of indexes or libraries, or a transaction with one.</summary>
    CatalogChange,
}

internal static class CallKinds
{
    public static bool MayWrite(this CallKind kind) => kind >= CallKind.BlindWrite;

    public static CallKind OfTransaction(bool mayWrite, bool hasOrderedRead)
    {
        if (mayWrite)
            return CallKind.Anything;
        return hasOrderedRead ? CallKind.OrderedReads : CallKind.Reads;
    }
}
