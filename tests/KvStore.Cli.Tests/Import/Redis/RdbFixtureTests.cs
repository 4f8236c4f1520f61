using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;

namespace KvStore.Cli.Tests.Import.Redis;

/// <summary>Files that real servers wrote; see <c>Fixtures/README.md</c>.</summary>
public sealed class RdbFixtureTests
{
    private const int ChecksumBytes = 8;

    private static readonly string[] InEveryVersion =
    [
        "0/text String hello",
        "0/bin\0\u00FF String \0\r\n\u00FE",
        "0/empty String ",
        "0/int8 String -7",
        "0/int16 String 300",
        "0/int32 String -70000",
        "0/int64 String 9007199254740993",
        "0/lzf String abcabcabcabcabcabcabcabcabcabcabcabcabcabcabcabc",
        "0/expiring@4102444800123 String soon",
        "0/hash:packed Hash a=1,b=two",
        "0/hash:table@4102444800456 Hash a=1,b=two,c=-300",
        "0/list List one,2,-5000,,8388608,xyxyxyxyxyxyxyxyxyxyxyxyxyxyxyxyxyxyxyxy",
        "0/set:integers Set -70000,1,5",
        "0/set:packed Set 1,x",
        "0/set:table Set 1,x,y",
        "0/zset:packed SortedSet a=1.5,b=-Infinity",
        "0/zset:table SortedSet a=0.1,b=Infinity,c=-3",
        "3/text String in 3",
        "17/text String in 17",
    ];

    public static TheoryData<string> Servers { get; } =
        ["redis-6.2.6", "redis-7.0.15", "redis-7.2.11", "redis-7.4.7", "redis-8.8.0", "valkey-9.1.0"];

    /// <summary>Ziplists, the newest types of Redis, and those of Valkey.</summary>
    public static TheoryData<string> Dialects { get; } = ["redis-6.2.6", "redis-8.8.0", "valkey-9.1.0"];

    [Theory]
    [MemberData(nameof(Servers))]
    public async Task Every_type_and_encoding_is_read_with_its_database_and_expiry(string server)
    {
        var lines = await RecordedKeys.OfFileAsync(Fixture(server));

        // Redis 6 does not keep a stream's counters.
        var counters = server == "redis-6.2.6" ? "added 3 deleted 0-0" : "added 4 deleted 1-2";
        var (read, idleRead) = server == "redis-6.2.6" ? (-1, 0) : (3, -1);
        string[] streams =
        [
            $"0/stream Stream 1-1 f a,2-0 g c h d,3-0 f e,last 3-0 {counters},group workers at 2-0 read {read},"
                + "consumer ann,pending 1-2 'ann' x2 at 1700000000001,"
                + "consumer bob,pending 2-0 'bob' x5 at 1700000000002",
            $"0/stream:empty Stream last 0-0 added 0 deleted 0-0,group idle at 0-0 read {idleRead}",
        ];
        string[] library = server == "redis-6.2.6" ? [] : ["0/greetings library"];
        lines.Where(static line => !line.StartsWith("9/", StringComparison.Ordinal))
            .ShouldBe([.. InEveryVersion, .. streams, .. library], ignoreOrder: true);
    }

    [Theory]
    [InlineData("redis-7.4.7")]
    [InlineData("redis-8.8.0")]
    [InlineData("valkey-9.1.0")]
    public async Task The_fields_of_a_hash_keep_their_deadlines(string server)
    {
        var lines = await RecordedKeys.OfFileAsync(Fixture(server));

        string.Join('\n', lines).ShouldMatch(@"9/fields:packed Hash .*@\d{13}\b");
        string.Join('\n', lines).ShouldMatch(@"9/fields:table Hash .*@\d{13}\b");
        lines.ShouldContain("9/fields:persisted Hash a=1");
    }

    [Fact]
    public async Task The_new_types_of_Redis_8_are_skipped_by_name_and_released_entries_stay_pending()
    {
        var lines = await RecordedKeys.OfFileAsync(Fixture("redis-8.8.0"));

        lines.ShouldContain("9/vectors skipped: unsupported type vectorset");
        lines.ShouldContain("9/array skipped: unsupported type array");
        lines.ShouldContain("9/array:cursor skipped: unsupported type array");
        lines.ShouldContain(static line => line.Contains("consumer ann,pending 1-1 '' x1 at 0"));
    }

    [Theory]
    [InlineData("redis-7.4.7-cluster")]
    [InlineData("valkey-9.1.0-cluster")]
    public async Task The_file_of_a_cluster_node_is_read(string server) =>
        (await RecordedKeys.OfFileAsync(Fixture(server)))
            .ShouldBe(["0/{a}1 String x", "0/{a}2 String y", "0/b String z"], ignoreOrder: true);

    [Theory]
    [MemberData(nameof(Dialects))]
    public async Task Every_truncation_is_refused_at_the_end_of_the_file(string server)
    {
        var file = Fixture(server);
        for (var length = 0; length < file.Length; length++)
            (await RefusalAsync(file[..length])).ShouldStartWith($"byte {(length < RdbHeader.Size ? 0 : length)}: ");
    }

    [Theory]
    [MemberData(nameof(Dialects))]
    public async Task Every_changed_byte_is_refused(string server)
    {
        var (file, random) = (Fixture(server), new Random(TestSeed.Value));
        for (var at = 0; at < file.Length; at++)
            (await RefusalAsync(Changed(file, at, random))).ShouldNotBeNull($"byte {at} was changed");
    }

    [Theory]
    [MemberData(nameof(Dialects))]
    public async Task Without_a_checksum_a_changed_byte_is_read_or_refused_in_little_memory(string server)
    {
        var (file, random) = (Fixture(server), new Random(TestSeed.Value));
        file.AsSpan(^ChecksumBytes).Clear();
        (await RefusalAsync(file)).ShouldBeNull();
        for (var at = 0; at < file.Length; at++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            await RefusalAsync(Changed(file, at, random));
            (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(1024 * 1024, $"byte {at} was changed");
        }
    }

    [Fact]
    public async Task Bytes_after_the_checksum_are_refused()
    {
        var file = Fixture("redis-7.0.15");

        (await RefusalAsync([.. file, 0]))
            .ShouldBe($"byte {file.Length}: the snapshot ends here, but the file has {file.Length + 1} bytes");
    }

    [Theory]
    [InlineData("0123456789abcdef0123456789abcdef01234567", true)]
    [InlineData("0123456789abcdef0123456789abcdef0123456", false)]
    [InlineData("0123456789abcdef0123456789abcdef012345678", false)]
    [InlineData("0123456789abcdef0123456789abcdef0123456*", false)]
    public async Task Only_the_mark_of_a_diskless_transfer_may_follow_the_checksum(string rest, bool isAccepted)
    {
        var refusal = await RefusalAsync([.. Fixture("redis-7.0.15"), .. rest.Select(static digit => (byte)digit)]);

        (refusal is null).ShouldBe(isAccepted, refusal);
    }

    internal static string PathOf(string server) =>
        Path.Combine(Repository.Root, "tests", "KvStore.Cli.Tests", "Import", "Redis", "Fixtures", $"{server}.rdb");

    /// <summary>Null if the file is accepted. Any other exception fails the test.</summary>
    internal static async Task<string?> RefusalAsync(byte[] file)
    {
        try
        {
            await RecordedKeys.OfFileAsync(file, maxValueBytes: int.MaxValue);
            return null;
        }
        catch (DamagedInputException error)
        {
            return error.Message;
        }
    }

    private static byte[] Fixture(string server) => File.ReadAllBytes(PathOf(server));

    private static byte[] Changed(byte[] file, int at, Random random)
    {
        byte[] changed = [.. file];
        changed[at] ^= (byte)random.Next(1, 256);
        return changed;
    }
}
