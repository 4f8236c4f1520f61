namespace KvStore.Migration.Import.Redis;

/// <summary>The things that Redis and Valkey can store and this store cannot, as the report prints them.</summary>
internal static class RedisSkipReason
{
    public const string Forbidden = "the source's user may not read it";
}
