namespace KvStore.Client.Tests;

public sealed class RetrySafetyTests
{
    private const string Reads = "BITCOUNT BITFIELD_RO BITPOS DBSIZE DUMP FCALL_RO FUNCTION|LIST GEODIST GEOHASH "
        + "GEOPOS GEOSEARCH GETBIT GETRANGE HKEYS HPTTL HVALS JSON.GET JSON.MGET LINDEX LLEN LPOS LRANGE PFCOUNT "
        + "SCARD SDIFF SINTER SISMEMBER SMEMBERS SMISMEMBER SRANDMEMBER STRLEN SUNION TYPE ZCARD ZCOUNT ZMSCORE "
        + "ZRANGE ZRANGEBYSCORE ZRANK ZSCORE";

    private static readonly Type[] Families =
    [
        typeof(KvBitmapCommands), typeof(KvFunctionCommands), typeof(KvGeoCommands), typeof(KvHashCommands),
        typeof(KvHyperLogLogCommands), typeof(KvJsonCommands), typeof(KvKeyCommands), typeof(KvListCommands),
        typeof(KvSetCommands), typeof(KvSortedSetCommands), typeof(KvStringCommands),
    ];

    [Fact]
    public void Only_commands_that_change_nothing_are_repeated_after_a_lost_reply()
    {
        var recorder = new Recorder();
        foreach (var method in Families.SelectMany(static family => family.GetMethods()))
        {
            if (method.GetParameters() is [var first, .. var others] && first.ParameterType == typeof(KvCommands))
                method.Invoke(null, [recorder, .. others.Select(static other => Example(other.ParameterType))]);
        }

        string.Join(' ', recorder.Repeatable).ShouldBe(Reads);
    }

    private static object? Example(Type type) =>
        type == typeof(string) ? "text"
        : type == typeof(TimeSpan) ? TimeSpan.FromSeconds(1)
        : type.IsArray ? Array.CreateInstanceFromArrayType(type, 0)
        : Activator.CreateInstance(type);

    private sealed class Recorder : KvCommands
    {
        public SortedSet<string> Repeatable { get; } = new(StringComparer.Ordinal);

        private protected override TimeProvider Time => TimeProvider.System;

        private protected override Task<T> SendAsync<T>(
            KvValue[] command, Func<Reply, T> convert, bool isRead, CancellationToken cancellation)
        {
            if (isRead)
                Repeatable.Add(command[0] == "FUNCTION" ? $"FUNCTION|{command[1]}" : $"{command[0]}");
            return Task.FromResult<T>(default!);
        }
    }
}
