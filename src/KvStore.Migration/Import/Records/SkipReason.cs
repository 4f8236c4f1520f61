namespace KvStore.Migration.Import.Records;

/// <summary>
/// The common reasons for not importing a key, as the report prints them. A source may give others, as long as they are
/// few: a reason does not name its key.
/// </summary>
internal static class SkipReason
{
    public const string Exists = "already exists";
    public const string Expired = "already expired";
    public const string Empty = "empty collection";
    public const string Deleted = "deleted while it was read";
    public const string UnsupportedType = "unsupported type";
    public const string KeyTooLong = "key longer than kv.limits.key";
    public const string ValueTooLong = "value longer than kv.limits.value";
    public const string Superseded = "replaced by a later record of the same key";
    public const string RequestTooLong = "key and value longer than kv.limits.request";
    public const string NoDatabase = "database not available on the target";

    /// <summary>Not a key. Modules save such a record even if they were never used.</summary>
    public const string ModuleState = "internal state of a module";

    /// <summary>Not a key either. One record of an RDB file has all indexes.</summary>
    public const string SearchIndexes = "search indexes are not imported (create them again with FT.CREATE)";

    /// <summary>Whether skipping a key for this reason is normal, so that the import still succeeds.</summary>
    public static bool IsExpected(string reason) =>
        reason is Exists or Expired or Empty or Deleted or Superseded or ModuleState or SearchIndexes;
}
