using KvStore.Cli.Export.Follow;

namespace KvStore.Cli.Tests.Export;

public sealed class TargetAbilitiesTests
{
    private const string Needs = "time series that need version ";

    [Theory]
    [InlineData(9, 8_04_00, Needs + "8.6 of the module timeseries")]
    [InlineData(9, 8_06_00, null)]
    [InlineData(8, 1_10_00, Needs + "1.12 of the module timeseries")]
    [InlineData(8, 8_04_00, null)]
    public void A_series_is_refused_if_the_target_s_module_is_too_old_for_its_encoding(
        int encoding, long installed, string? obstacle)
    {
        var target = new TargetAbilities(HasDocuments: false, HasFieldDeadlines: true, HasReleasedEntries: false)
        {
            Modules = [("bf", 1), ("timeseries", installed)],
        };
        // A module's value begins with its ID: the name "TSDB-TYPE", then the encoding.
        byte[] payload = [.. Convert.FromHexString("07814D20C1F9360F10"), (byte)encoding];

        target.ObstacleTo(payload).ShouldBe(obstacle);
    }
}
