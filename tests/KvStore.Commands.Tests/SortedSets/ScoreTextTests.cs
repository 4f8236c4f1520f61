using System.Globalization;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.SortedSets;

public sealed class ScoreTextTests
{
    [Fact]
    public void Scores_have_the_layout_of_Redis_7_4()
    {
        using var store = new TestStore();
        const string scores = "1.1 -0.001234567 1.234567e-4 0.000001 1e-7 1234.1234567 1.23451234567e+4 "
            + "1795000000.123456 1000000000000000000 1e+19 12345678901230000000 1.23456789012e+19 5e-324";

        foreach (var score in scores.Split(' '))
            store.Send($"ZINCRBY z {score} {score}\n").ShouldBe(score + "\n");
    }

    [Fact]
    public void Every_printed_number_reads_back_exactly()
    {
        var (random, text) = (new Random(TestSeed.Value), new byte[AsciiDouble.MaxLength]);
        for (var power = -1074; power < 1024; power++)
        {
            foreach (var significand in (double[])[1, -1.5, 1 + random.NextDouble(), -1 - random.NextDouble()])
            {
                var number = Math.ScaleB(significand, power);
                var printed = text.AsSpan(0, AsciiDouble.Write(text, number));
                double.Parse(printed, CultureInfo.InvariantCulture).ShouldBe(number);
            }
        }
    }
}
