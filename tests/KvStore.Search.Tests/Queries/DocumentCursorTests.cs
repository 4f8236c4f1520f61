namespace KvStore.Search.Tests.Queries;

public sealed class DocumentCursorTests : SingleNodeSpec
{
    [Theory]
    [InlineData("", "DEL d1", "3 n 2 0")]
    [InlineData("", "HSET d1 t y", "3 n 2 0")]
    [InlineData("FILTER @n<5", "HSET d1 n 7", "3 n 2 0")]
    [InlineData("SORTBY 1 @n", "HSET d0 n 7", "3 n 1 n 2 0")]
    [InlineData("SORTBY 1 @n MAX 999999", "HSET d0 n 7", "3 n 1 n 2 0")]
    [InlineData("SORTBY 2 @n @n", "HSET d2 n -1", "3 n 1 n -1 0")]
    public void A_read_returns_documents_as_they_are_then(string steps, string write, string rest)
    {
        var read = Open(3, $"{steps} LOAD 1 n");
        Ask(write);
        Ask(read + " COUNT 2").ShouldBe(rest);
    }

    [Fact]
    public void A_cursor_keeps_only_a_window_of_keys()
    {
        Host.Service.Runs.HitsPerPage = 2;
        var read = Open(1_000, "LOAD *");
        for (var pages = 0; pages < 9; pages++)
        {
            Host.Service.CursorBytes.ShouldBeInRange(1, 2_000);
            Ask(read + " COUNT 111").Split(" n ").Length.ShouldBe(112);
        }

        Host.Service.CursorBytes.ShouldBe(0);
    }

    [Theory]
    [InlineData(1_024, 64)]
    [InlineData(3_000, 128)]
    public void Later_windows_grow_with_the_matches_up_to_a_bound(int documents, int window)
    {
        Host.Service.Runs.HitsPerPage = 1;
        var read = Open(documents, "");
        var first = Host.Service.CursorBytes;
        Ask(read + " COUNT 32");

        // A key and its position take eight or nine bytes.
        (Host.Service.CursorBytes - first).ShouldBeInRange(7 * (window - 32), 10 * (window - 32));
    }

    [Fact]
    public void Concurrent_reads_get_different_rows_and_keep_the_cursor_from_expiring()
    {
        var read = Open(3, "LOAD 1 n", "MAXIDLE 500");
        (Host.Service.Runs.StepsPerSlice, Host.HoldsQueries) = (1, true);
        var clients = new[] { Cluster.Connect("n1").Begin(read), Cluster.Connect("n1").Begin(read) };
        Cluster.Run(1_000);
        Host.HoldsQueries = false;

        clients.Select(client => Cluster.Await(client)[..5]).ToList().ShouldBe(["3 n 1", "3 n 2"], ignoreOrder: true);
    }

    [Fact]
    public void A_read_that_times_out_loses_no_rows()
    {
        var read = Open(2, "LOAD 1 n TIMEOUT 300");
        (Host.Service.Runs.StepsPerSlice, Host.HoldsQueries) = (1, true);
        Ask(read).ShouldContain("Timeout limit");
        Host.HoldsQueries = false;
        Ask(read).ShouldBe("2 n 1 0");
    }

    [Fact]
    public void A_transaction_sees_its_writes_in_a_cursor_and_an_aggregation() =>
        Ask("MULTI", "DEL d1", Open(3, "LOAD 1 n"), "FT.AGGREGATE i * GROUPBY 0 REDUCE SUM 1 n AS s", "EXEC")
            .ShouldEndWith("1 3 n 2 0 1 s 2");

    [Fact]
    public void Later_windows_have_the_permissions_of_the_aggregation()
    {
        Host.Service.Runs.HitsPerPage = 1;
        Fill(200);
        Ask("ACL SETUSER u on nopass +@all ~d1* \"(~* +ft.cursor)\"", "AUTH u any").ShouldBe("OK OK");
        Ask(Open(0, "LOAD 1 n") + " COUNT 500").ShouldEndWith("n 198 n 199 0");
    }

    // Returns the command that reads on after the first row.
    private string Open(int documents, string steps, string options = "")
    {
        Fill(documents);
        var first = Ask($"FT.AGGREGATE i @t:{{x}} {steps} WITHCURSOR COUNT 1 {options}");
        return $"FT.CURSOR READ i {first.Split(' ')[^1]}";
    }
}
