using KvStore.Backup;

namespace KvStore.Cli.Tests.Backup;

public sealed class MomentTextTests
{
    private static readonly DateTimeOffset Now = new(2026, 5, 4, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("10 minutes ago", "11:50:00.000")]
    [InlineData(" 1 Hour 5 min ago ", "10:55:00.000")]
    [InlineData("1h30m ago", "10:30:00.000")]
    [InlineData("1.5s ago", "11:59:58.500")]
    [InlineData("2026-05-04T11:30:01.234Z", "11:30:01.234")]
    [InlineData("2026-05-04 9:30 UTC", "09:30:00.000")]
    [InlineData("2026-05-04T13:30:00+02:00", "11:30:00.000")]
    [InlineData("2026-05-04 06:30:00 -0500", "11:30:00.000")]
    [InlineData("2026-05-04 13:30:00+02", "11:30:00.000")]
    [InlineData("2026-05-04T11:30:00,123456789+00:00", "11:30:00.123")]
    public void A_time_is_relative_or_has_a_zone(string text, string utc) =>
        MomentText.Of(MomentText.Parse(text, Now)!.Value).ShouldBe($"2026-05-04T{utc}Z");

    [Theory]
    [InlineData("2026-05-04 11:30", "has no time zone")]
    [InlineData("2026-02-30T11:30Z", "is not a time")]
    [InlineData("04/05/2026 11:30Z", "is not a time")]
    [InlineData("10 minutes", "is not a time")]
    [InlineData("0 months ago", "is not a time")]
    [InlineData("-1 s ago", "is not a time")]
    [InlineData("999999999 days ago", "is not a time")]
    [InlineData("", "is not a time")]
    public void Nothing_is_guessed(string text, string reason) =>
        Should.Throw<FormatException>(() => MomentText.Parse(text, Now)).Message.ShouldContain(reason);
}
