namespace KvStore.Commands.Tests.Differential;

/// <summary>A rule such as <c>-@blocking</c> must cover the same commands as in Redis.</summary>
public sealed class AclCategoryTests
{
    [ProgramsTheory(RedisProcess.Program, RedisProcess.Program8)]
    [InlineData(RedisProcess.Program)]
    [InlineData(RedisProcess.Program8)]
    [Trait("Category", "Gate")]
    public async Task Each_command_that_Redis_has_too_is_in_the_same_categories(string program)
    {
        using var redis = await RedisProcess.StartAsync(program);
        using var store = new TestStore();
        RespValue Ask(params string[] words) => RespValue.Read(new StringReader(store.Resp(words)));
        var shared = redis.Call("COMMAND", "LIST").Texts.Intersect(Ask("COMMAND", "LIST").Texts, StringComparer.Ordinal)
            .ToHashSet(StringComparer.Ordinal);
        List<string> Memberships(Func<string[], RespValue> call) =>
        [
            .. from category in call(["ACL", "CAT"]).Texts
               from command in call(["ACL", "CAT", category]).Texts
               where shared.Contains(command)
               select $"{command} @{category}",
        ];

        var (ours, theirs) = (Memberships(Ask), Memberships(redis.Call));

        shared.Count.ShouldBeGreaterThan(350);
        theirs.Except(ours, StringComparer.Ordinal).ShouldBeEmpty("missing");
        ours.Except(theirs, StringComparer.Ordinal).ShouldBeEmpty("surplus");
    }
}
