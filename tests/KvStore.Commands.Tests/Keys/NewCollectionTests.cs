namespace KvStore.Commands.Tests.Keys;

[Trait("Category", "Gate")]
public sealed class NewCollectionTests
{
    // A transaction writes member by member, so that it can be undone.
    [Theory]
    [InlineData("HSET", "HGETALL k")]
    [InlineData("SADD", "SMEMBERS k")]
    [InlineData("ZADD", "ZRANGE k 0 -1 WITHSCORES")]
    [InlineData("LPUSH", "LRANGE k 0 -1")]
    [InlineData("RPUSH", "LRANGE k 0 -1")]
    public void A_collection_that_is_created_whole_equals_one_that_is_written_by_members(string command, string read)
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            using TestStore whole = new(), byMembers = new();
            var select = $"SELECT {seed % 2}\n";
            var write = $"{command} k {string.Join(' ', Arguments(command, random))}\n";
            var rest = $"{read}\nDBSIZE\n{command} k {string.Join(' ', Arguments(command, random))}\n{read}\n";

            var reply = whole.Send(select + write)["OK\n".Length..];
            byMembers.Send($"{select}MULTI\n{write}EXEC\n").ShouldBe($"OK\nOK\nQUEUED\n{reply}\n", $"seed {seed}");

            // A position that did not fit has used up a stamp.
            if (!command.EndsWith("PUSH", StringComparison.Ordinal) || write.Length < 256)
                whole.Replica.Data.Digest().ShouldBe(byMembers.Replica.Data.Digest(), $"seed {seed}");
            whole.Send(rest).ShouldBe(byMembers.Send(rest), $"seed {seed}");
            whole.Send("DEL k\nDBSIZE\n").ShouldBe("1\n0\n");
        }
    }

    private static IEnumerable<string> Arguments(string command, Random random)
    {
        int Any(params int[] numbers) => numbers[random.Next(numbers.Length)];
        var (names, longest) = (Any(5, 300, 1_000_000), Any(0, 3, 60, 5_000));
        string Text() => random.Next(names) + new string('x', random.Next(longest + 1));
        for (var left = longest > 60 ? 5 : Any(2, 10, 127, 128, 129, 200); left > 0; left--)
        {
            yield return command switch
            {
                "HSET" => $"{Text()} {Text()}",
                "ZADD" => $"{random.Next(-4, 5)} {Text()}",
                _ => Text(),
            };
        }
    }
}
