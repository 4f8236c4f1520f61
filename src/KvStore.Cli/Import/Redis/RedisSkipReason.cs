namespace KvStore.Cli.Import.Redis;

/// <summary>The things that Redis and Valkey can store and this store cannot, as the report prints them.</summary>
internal static class RedisSkipReason
{
    /// <summary>Importing the fields without their expiry would keep data that was meant to disappear.</summary>
    public const string FieldsExpire = "hash with expiring fields (remove their expiry with HPERSIST)";

    public const string Forbidden = "the source's user may not read it";
}
