namespace KvStore.Commands.Tests.Streams;

/// <summary>The counters of a group where Redis 7.0 has them wrong.</summary>
public sealed class GroupLagTests
{
    private const string ReadAll = "XREADGROUP GROUP g c STREAMS s >";
    private const string ReadOne = "XREADGROUP GROUP g c COUNT 1 STREAMS s >";

    [Theory]
    [InlineData("XTRIM s MAXLEN 3", "entries-read 2 lag 3")]
    [InlineData($"XTRIM s MAXLEN 3\n{ReadOne}", "entries-read 6 lag 2")]
    [InlineData($"XTRIM s MAXLEN 3\n{ReadAll}", "entries-read 8 lag 0")]
    [InlineData("XTRIM s MAXLEN 0", "entries-read 2 lag 0")]
    [InlineData($"XADD s MINID 7 9 f v\n{ReadAll}", "entries-read 9 lag 0")]
    [InlineData($"XDEL s 3 4\n{ReadOne}", "entries-read 5 lag 3")]
    [InlineData($"XDEL s 3 4\n{ReadAll}", "entries-read 8 lag 0")]
    [InlineData("XDEL s 1 2 3", "entries-read 2 lag 5")]
    [InlineData("XSETID s 9 ENTRIESADDED 20", "entries-read 2 lag 6")]
    [InlineData("XGROUP SETID s g 5 ENTRIESREAD 1", "entries-read 1 lag 3")]
    [InlineData($"XGROUP SETID s g 5 ENTRIESREAD 1\nXDEL s 5\n{ReadAll}", "entries-read 8 lag 0")]
    public void The_lag_is_the_number_of_entries_left_to_read(string commands, string expected)
    {
        using var store = new TestStore();
        store.Send(string.Concat(Enumerable.Range(1, 8).Select(static id => $"XADD s {id} f v\n")));
        store.Words($"XGROUP CREATE s g 0\n{ReadOne}\n{ReadOne}\n{commands}");

        store.Words("XINFO GROUPS s").ShouldEndWith(expected);
    }
}
