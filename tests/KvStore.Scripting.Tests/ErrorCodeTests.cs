namespace KvStore.Scripting.Tests;

public sealed class ErrorCodeTests
{
    [Theory]
    [InlineData("RATE-LIMIT", "RATE-LIMIT")]
    [InlineData("app.v2/busy!", "app.v2/busy!")]
    [InlineData(@"\27[2J\127\155", "_[2J__")]
    [InlineData("a:b,c=d", "a_b_c_d")]
    public void Statistics_replace_only_what_is_unsafe_in_INFO_or_a_terminal(string code, string shown)
    {
        using var scripts = Scripts.Create();
        using var store = Scripts.Store(scripts);
        store.Resp("EVAL", $"return {{err = '{code} x'}}", "0").ShouldEndWith(" x\r\n");
        store.Send("INFO errorstats\n").ShouldBe($"# Errorstats\nerrorstat_{shown}:count=1\n\n");
        store.Parts.Statistics.Figures().Errors.ShouldHaveSingleItem().Code.ShouldBe(shown);
    }
}
