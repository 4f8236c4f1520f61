using KvStore.Node.Store;

namespace KvStore.Node.Tests.Store;

public sealed class ReplyRuleTests
{
    [Theory]
    [InlineData("", "Log")]
    [InlineData("status", "Log")]
    [InlineData("full", "None")]
    [InlineData("full copies", "None")]
    [InlineData("slow", "Log")]
    [InlineData("slow status", "None")]
    [InlineData("slow back", "None")]
    [InlineData("slow back copies", "None")]
    [InlineData("slow copies", "Copy")]
    [InlineData("copies", "Copy")]
    [InlineData("copies status", "Log")]
    [InlineData("copies caller", "Log")]
    public void A_reply_waits_for_all_that_could_take_its_writes_back(string facts, string wait) =>
        ReplyRule.Decide(new()
        {
            IsReadOnFullLog = facts.Contains("full"),
            HasSlowDisk = facts.Contains("slow"),
            IsHandedBack = facts.Contains("back"),
            IsStatusOnly = facts.Contains("status"),
            AwaitsCopies = facts.Contains("copies"),
            IsCopiedByCaller = facts.Contains("caller"),
        }).ToString().ShouldBe(wait);
}
