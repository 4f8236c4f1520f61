using System.Globalization;
using KvStore.Simulator.Linearizability.Transactions;

namespace KvStore.Simulator.Tests.Linearizability;

/// <summary>
/// A transaction is written as its call and return ("?" if unknown), and its steps: "x+1" appends 1 to x, and "x=12"
/// has read 1 and 2.
/// </summary>
public sealed class ListAppendCheckerTests
{
    [Theory]
    [InlineData("serial", "0-1 x+1 y+1", "2-3 x=1 x+2 x=12", "4-5 x=12 y=1")]
    [InlineData("concurrent, against the order of the calls", "0-9 x+1", "1-8 x+2", "2-7 x=2", "10-11 x=21")]
    [InlineData("a call in the instant of a reply", "0-1 x+1", "1-2 x=")]
    [InlineData("unknown and never seen", "0-? x+1 y+1", "2-3 x= y=")]
    [InlineData("unknown and committed late", "0-? x+1 y+1", "2-3 x= y=", "4-5 x=1 y=1")]
    [InlineData("appends that nobody reads", "0-1 x+1", "2-3 x=1", "4-5 x+2", "4-5 x+3")]
    public void A_strictly_serializable_history_passes(string name, params string[] history) =>
        Check(history).ShouldBeNull(name);

    [Theory]
    [InlineData("refused or never appended", "0-1 x=1")]
    [InlineData("refused or never appended", "0-1 y+1", "2-3 x=1")]
    [InlineData("an element twice", "0-? x+1", "2-3 x=11")]
    [InlineData("no prefix", "0-9 x+1", "0-9 x+2", "0-9 x=12", "0-9 x=2")]
    [InlineData("its own earlier step", "0-1 x+1 x=")]
    [InlineData("its own earlier step", "0-1 x=1 x+1")]
    [InlineData("its own earlier step", "0-1 x+1 x+2", "2-3 x=21")]
    public void An_impossible_read_is_named(string expected, params string[] history) =>
        Check(history).ShouldNotBeNull().ShouldContain(expected);

    [Theory]
    [InlineData("write cycle", "0-9 x+1 y+1", "0-9 x+2 y+2", "0-9 x=12", "0-9 y=21")]
    [InlineData("intermediate read", "0-9 x+1 x+2", "0-9 x=1")]
    [InlineData("circular information flow", "0-9 x+1 y=2", "0-9 y+2 x=1")]
    [InlineData("half of a transaction", "0-9 x+1 y+1", "0-9 x=1 y=")]
    [InlineData("half of an unknown transaction", "0-? x+1 y+1", "2-3 x=1", "4-5 y=")]
    [InlineData("lost update", "0-9 x= x+1", "0-9 x= x+2")]
    [InlineData("write skew", "0-9 x= y+1", "0-9 y= x+2")]
    [InlineData("long fork", "0-9 x+1", "0-9 y+1", "0-9 x=1 y=", "0-9 x= y=1")]
    [InlineData("stale read", "0-1 x+1", "2-3 y+1", "4-5 x=")]
    [InlineData("lost append", "0-1 x+1", "2-3 x+2", "0-9 x=2")]
    [InlineData("read from the future", "0-1 x=1", "2-? x+1")]
    public void A_cycle_is_found(string name, params string[] history) =>
        Check(history).ShouldNotBeNull(name).ShouldEndWith(" the first");

    [Fact]
    public void A_cycle_is_explained_without_the_transactions_beside_it()
    {
        var cycle = Check(["0-1 y+1", "2-3 x+1", "0-9 y=1", "6-7 x=", "8-9 x=1"]).ShouldNotBeNull();

        cycle.Split(' ').Where(static word => word[0] == 'T').ShouldBe(["T1", "T3"], ignoreOrder: true);
        cycle.ShouldContain("T3 read x without the append of");
    }

    private static string? Check(string[] history) => ListAppendChecker.Check([.. history.Select(Parse)]);

    private static ListTransaction Parse(string text, int index)
    {
        var words = text.Split(' ');
        var times = words[0].Split('-')
            .Select(static time => time == "?" ? (TimeSpan?)null : new(long.Parse(time, CultureInfo.InvariantCulture)))
            .ToList();
        var steps = words.Skip(1).Select(static word => word[1] == '+'
            ? (ListStep)new ListAppend(word[..1], word[2..])
            : new ListRead(word[..1], [.. word[2..].Select(static element => $"{element}")]));
        return new($"T{index}", times[0]!.Value, times[1], [.. steps]);
    }
}
