namespace KvStore.Commands.Tests.Bloom;

public sealed class BloomCommandTests : BloomSpec
{
    [Theory]
    [InlineData("BF.ADD k a; BF.ADD k a; BF.EXISTS k a; BF.EXISTS k b; BF.CARD k", ":1 :0 :1 :0 :1")]
    [InlineData("BF.MADD k a b a; BF.MEXISTS k b c; TYPE k", "*3 :1 :1 :0 *2 :1 :0 +MBbloom--")]
    [InlineData("BF.CARD k; BF.MEXISTS k a; BF.INFO k; EXISTS k", ":0 *1 :0 -ERR not found :0")]
    [InlineData("SET k a; BF.EXISTS k a", "+OK :0")]
    [InlineData("BF.RESERVE k 0.9 5; BF.RESERVE k 0.1 5; SCAN 0 TYPE MBbloom-- COUNT 99999",
        "+OK -ERR item exists *2 $1 0 *1 $1 k")]
    [InlineData("BF.ADD k a; BF.INFO k",
        ":1 *10 +Capacity :100 +Size :297 +Number of filters :1 +Number of items inserted :1 +Expansion rate :2")]
    [InlineData("BF.INSERT k capacity 1 EXPANSION 3 ITEMS a b; BF.INFO k capacity", "*2 :1 :1 *1 :4")]
    [InlineData("BF.INSERT k CAPACITY 1 NONSCALING ITEMS a a b c; BF.INFO k EXPANSION",
        "*3 :1 :0 -ERR non scaling filter is full *1 $-1")]
    [InlineData("BF.ADD k a; BF.INFO k x", ":1 -Invalid information value")]
    [InlineData("BF.INSERT k ERROR 5e-324 ITEMS a; BF.MEXISTS k a b", "*1 :1 *2 :1 :0")]
    public void Replies_are_those_of_RedisBloom(string commands, string replies) => Ask(commands).ShouldBe(replies);

    [Fact]
    public void RESP3_has_booleans_and_maps() => Ask("HELLO 3; BF.ADD k a; BF.MEXISTS k a b; BF.INFO k ITEMS")
        .ShouldEndWith("#t *2 #t #f %1 +Number of items inserted :1");

    [Theory]
    [InlineData("RESERVE k nan 1", "ERR bad error rate")]
    [InlineData("RESERVE k 1 1", "ERR error rate must be in the range (0.000000, 1.000000)")]
    [InlineData("RESERVE k 0.1 x", "ERR bad capacity")]
    [InlineData("RESERVE k 0.1 1073741825", "ERR capacity must be in the range [1, 1073741824]")]
    [InlineData("RESERVE k 0.1 1 EXPANSION", "ERR no expansion")]
    [InlineData("RESERVE k 0.1 1 EXPANSION x", "ERR bad expansion")]
    [InlineData("RESERVE k 0.1 1 EXPANSION -1", "ERR expansion must be in the range [0, 32768]")]
    [InlineData("RESERVE k 0.1 1 EXPANSION 2 NONSCALING", "Nonscaling filters cannot expand")]
    [InlineData("INSERT k NOCREATE ITEMS a", "ERR not found")]
    [InlineData("INSERT k ERROR 0 ITEMS a", "Bad error rate")]
    [InlineData("INSERT k CAPACITY 0 ITEMS a", "Bad capacity")]
    [InlineData("INSERT k EXPANSION 32769 ITEMS a", "Bad expansion")]
    [InlineData("INSERT k x ITEMS a", "Unknown argument received")]
    [InlineData("INSERT k NOCREATE ITEMS", "ERR wrong number of arguments for 'bf.insert' command")]
    [InlineData("INSERT k NOCREATE ERROR", "ERR wrong number of arguments for 'bf.insert' command")]
    public void A_refused_command_creates_nothing(string command, string error) =>
        Ask($"BF.{command}; EXISTS k").ShouldBe($"-{error} :0");

    [Theory]
    [InlineData("SET k a; BF.MADD k a")]
    [InlineData("SADD k a; BF.RESERVE k 0.1 1")]
    [InlineData("SADD k a; BF.CARD k")]
    [InlineData("BF.ADD k a; GET k")]
    public void Types_do_not_mix(string commands) => Ask(commands).Split(' ')[1].ShouldBe("-WRONGTYPE");

    [Fact]
    public void A_command_publishes_one_event_if_it_changes_the_filter()
    {
        var listener = TestStore.Connect(9);
        Store.Notify("KA");
        Store.SendAs(listener, TestStore.Encode("SUBSCRIBE", "__keyspace@0__:k"));

        Ask("BF.RESERVE k 0.01 9000; BF.MADD k a b c; BF.ADD k a");

        ((TestPushes)listener.Pushes!).Take().Split("\r\n").Where(static line => line is ['b', 'f', ..])
            .ShouldBe(["bf.reserve", "bf.add"]);
    }

    [Fact]
    public void The_commands_have_an_ACL_category() => Ask("ACL CAT bloom").ShouldStartWith("*11 ");
}
