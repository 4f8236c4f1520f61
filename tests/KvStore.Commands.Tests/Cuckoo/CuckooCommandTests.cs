using System.Security.Cryptography;
using System.Text;

namespace KvStore.Commands.Tests.Cuckoo;

public sealed class CuckooCommandTests : CuckooSpec
{
    [Theory]
    [InlineData("CF.ADD k a; CF.ADD k a; CF.ADDNX k a; CF.COUNT k a; TYPE k", ":1 :1 :0 :2 +MBbloomCF")]
    [InlineData("CF.ADD k a; CF.DEL k a; CF.DEL k a; CF.EXISTS k a; EXISTS k", ":1 :1 :0 :0 :1")]
    [InlineData("CF.INSERTNX k c 10 i a b a; CF.MEXISTS k b c", "*3 :1 :1 :0 *2 :1 :0")]
    [InlineData("SET k a; CF.EXISTS k a; CF.COUNT k a; CF.DEL k a", "+OK :0 :0 -Not found")]
    [InlineData("BF.ADD k a; CF.EXISTS k a; CF.ADD k a",
        ":1 :0 -WRONGTYPE Operation against a key holding the wrong kind of value")]
    [InlineData("CF.RESERVE k 5; CF.RESERVE k 5; CF.SCANDUMP k 0", "+OK -ERR item exists *2 :0 $-1")]
    [InlineData("CF.RESERVE k 1000 EXPANSION 3 bucketsize 3; CF.INFO k", "+OK *16 +Size :1592 +Number of buckets :512 "
        + "+Number of filters :1 +Number of items inserted :0 +Number of items deleted :0 +Bucket size :3 "
        + "+Expansion rate :4 +Max iterations :20")]
    [InlineData("CF.RESERVE k 2 BUCKETSIZE 1 EXPANSION 0; CF.INSERT k ITEMS a a a; CF.ADD k a",
        "+OK *3 :1 :-1 :-1 -Filter is full")]
    public void Replies_are_those_of_RedisBloom(string commands, string replies) => Ask(commands).ShouldBe(replies);

    [Fact]
    public void RESP3_has_booleans_except_for_counts_and_INSERTNX() =>
        Ask("HELLO 3; CF.ADD k a; CF.INSERT k ITEMS b; CF.INSERTNX k ITEMS a; CF.COUNT k a; CF.DEL k c")
            .ShouldEndWith("#t *1 #t *1 :0 :1 #f");

    [Theory]
    [InlineData("RESERVE k x", "Bad capacity")]
    [InlineData("RESERVE k 3", "Capacity must be in the range [2 * BUCKETSIZE, 1073741824]")]
    [InlineData("RESERVE k 1073741825", "Capacity must be in the range [2 * BUCKETSIZE, 1073741824]")]
    [InlineData("RESERVE k 9 EXPANSION", "ERR wrong number of arguments for 'cf.reserve' command")]
    [InlineData("RESERVE k 9 expansion x", "Couldn't parse EXPANSION")]
    [InlineData("RESERVE k 9 BUCKETSIZE 256", "BUCKETSIZE: value must be in the range [1, 255]")]
    [InlineData("RESERVE k 9 MAXITERATIONS 0", "MAXITERATIONS: value must be in the range [1, 65535]")]
    [InlineData("INSERT k NOCREATE ITEMS a", "ERR not found")]
    [InlineData("INSERT k CAPACITY 3 ITEMS a", "Capacity must be in the range [cf-bucket-size * 2, 1073741824]")]
    [InlineData("INSERT k x ITEMS a", "Unknown argument received")]
    [InlineData("INSERT k NOCREATE ITEMS", "ERR wrong number of arguments for 'cf.insert' command")]
    [InlineData("COMPACT k", "Cuckoo filter was not found")]
    [InlineData("SCANDUMP k -1", "Invalid position")]
    [InlineData("LOADCHUNK k 1 x", "Invalid header")]
    [InlineData("LOADCHUNK k 2 x", "ERR not found")]
    public void A_refused_command_creates_nothing(string command, string error) =>
        Ask($"CF.{command}; EXISTS k").ShouldBe($"-{error} :0");

    [Fact]
    public void Insertions_deletions_and_compactions_give_the_bytes_that_Redis_has()
    {
        Ask("CF.RESERVE k 1000 BUCKETSIZE 3 EXPANSION 2 MAXITERATIONS 7");
        Insert(5_000);
        for (var i = 0; i < 5_000; i += 3)
            Ask($"CF.DEL k {i}");
        Ask("CF.COMPACT k");

        var bytes = Encoding.Latin1.GetBytes(string.Concat(Chunks().Select(static chunk => chunk.Bytes)));
        Convert.ToHexStringLower(SHA256.HashData(bytes))
            .ShouldBe("d6ce46994eeca864e40ed2c92bcbed611b8d7159be6ba23c90ec8100d9b0b1ab");
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 1)]
    [InlineData(5, 0)]
    public void Counts_are_never_too_low_and_false_positives_keep_their_bound(int bucketSize, int expansion)
    {
        var (random, counts) = (new Random(TestSeed.Value), new int[3_000]);
        Ask($"CF.RESERVE k 1024 BUCKETSIZE {bucketSize} EXPANSION {expansion}");
        for (var step = 0; step < 8_000; step++)
        {
            var item = random.Next(counts.Length);
            if (counts[item] > 0 && random.Next(4) > 0)
                counts[item] -= (int)Number($"CF.DEL k {item}");
            else if (Ask($"CF.ADD k {item}") == ":1")
                counts[item]++;
        }

        foreach (var (item, count) in counts.Index())
            Number($"CF.COUNT k {item}").ShouldBeGreaterThanOrEqualTo(count);
        var layers = Chunks().Count - 1;
        Positives("CF.MEXISTS", counts.Length, 20_000).ShouldBeLessThan(22_000 * 2 * bucketSize * layers / 255);
    }

    [Fact]
    public void An_insertion_that_finds_no_room_changes_nothing()
    {
        Ask($"CF.RESERVE k 2048 EXPANSION 0; CF.INSERT k ITEMS {string.Join(' ', Enumerable.Range(0, 20_000))}");
        var before = Dump();

        Ask("CF.ADD k a; CF.INSERT k ITEMS b").ShouldBe("-Filter is full *1 :-1");

        Dump().ShouldBe(before);
    }

    [Fact]
    public void A_filter_stops_growing_at_its_limits()
    {
        Ask("CF.RESERVE k 4; CF.RESERVE wide 1073741824 EXPANSION 2");
        Insert(200);

        Ask("CF.ADD k a").ShouldBe("-Maximum expansions reached");
        Ask("CF.INSERT wide ITEMS a a a a; CF.ADD wide a").ShouldEndWith(":1 -ERR Insufficient memory");
    }

    [Theory]
    [InlineData(1L << 30, "changes more than")]
    [InlineData(4, "read more than")]
    public void A_command_beyond_the_limits_writes_nothing(long capacity, string error)
    {
        Ask($"CF.INSERT k CAPACITY {capacity} ITEMS {string.Join(' ', Enumerable.Range(0, 70_000))}")
            .ShouldContain(error);
        Ask("EXISTS k").ShouldBe(":0");
    }

    [Fact]
    public void A_compaction_beyond_the_limits_stops_and_the_next_one_continues()
    {
        // The key counts for each block, so that few blocks reach the limit.
        var key = new string('k', 60_000);
        var header = new Sketches.Cuckoo.CuckooHeader(0, 1 << 17, 0, 2, 2, 20, 1);
        Store.Resp("CF.LOADCHUNK", key, "1", Encoding.Latin1.GetString(header.ToBytes()));
        var items = string.Join(' ', Enumerable.Range(0, 500));
        Ask($"CF.INSERT {key} ITEMS {items}");

        Ask($"CF.COMPACT {key}; CF.DEBUG {key}").ShouldContain("filters:2");
        Ask($"CF.MEXISTS {key} {items}").ShouldNotContain(":0");
        Ask($"CF.COMPACT {key}; CF.DEBUG {key}").ShouldContain("filters:1");
    }
}
