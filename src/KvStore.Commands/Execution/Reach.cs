namespace KvStore.Commands.Execution;

/// <summary>How a command finds its data among groups.</summary>
internal enum Reach : byte
{
    /// <summary>It uses no keys, and runs on its client's node.</summary>
    None,

    /// <summary>Its keys must be in one slot.</summary>
    Keys,

    /// <summary>COPY and MOVE, whose second key may be in another database.</summary>
    Transfer,

    /// <summary>It treats each key separately, so it can be split among groups.</summary>
    EachKey,

    /// <summary>A script, whose KEYS must be in one slot.</summary>
    Script,

    /// <summary>EXEC.</summary>
    Transaction,

    /// <summary>It covers all keys, and every group runs it on its own.</summary>
    Database,

    /// <summary>It covers all keys at once, so one group must own them.</summary>
    Swap,

    /// <summary>SCAN, whose cursor names a range.</summary>
    Cursor,

    /// <summary>KVDATA IMPORT, STAGE and PUBLISH, which take a storage key.</summary>
    Import,

    /// <summary>HSCAN, SSCAN and ZSCAN: one key, and a cursor.</summary>
    MemberCursor,

    /// <summary>It uses the catalog of indexes and libraries, which belongs to the empty key of database 0.</summary>
    Catalog,

    /// <summary>Only its first key must be in the group.</summary>
    FirstKey,

    /// <summary>WAIT and WAITAOF, which cover the groups that the connection has written to.</summary>
    Wait,

    /// <summary>SESSION and KVRESUME, which cover the groups that the connection has used or may use.</summary>
    Session,

    /// <summary>KVCLUSTER ON, which names its node.</summary>
    Node,

    /// <summary>It is about connections, of which every node has some.</summary>
    AllNodes,
}
