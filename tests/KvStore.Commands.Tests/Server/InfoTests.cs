namespace KvStore.Commands.Tests.Server;

public sealed class InfoTests
{
    private const string First = "Server Clients Memory Persistence Stats Replication CPU Modules Search";
    private const string Default = First + " Errorstats Cluster Keyspace";
    private const string All = First + " Commandstats Errorstats Latencystats Cluster Keyspace";

    private readonly TestStore _store = new();

    // What redis-server 7.0.15 shows, in its order.
    [Theory]
    [InlineData("", Default)]
    [InlineData("default", Default)]
    [InlineData("all", All)]
    [InlineData("everything", All)]
    [InlineData("KEYSPACE foo server", "Server Keyspace")]
    [InlineData("commandstats", "Commandstats")]
    [InlineData("default commandstats", First + " Commandstats Errorstats Cluster Keyspace")]
    [InlineData("all doctor", All + " Doctor")]
    [InlineData("foo", "")]
    public void Sections_are_those_that_were_asked_for(string asked, string shown)
    {
        var titles = from line in _store.Send($"INFO {asked}\n").Split('\n')
                     where line.StartsWith("# ", StringComparison.Ordinal)
                     select line[2..];
        string.Join(' ', titles).ShouldBe(shown);
    }

    [Fact]
    public void The_cached_scripts_are_counted()
    {
        _store.Send("SCRIPT LOAD a\nSCRIPT LOAD bb\nINFO memory\n").ShouldContain("\nnumber_of_cached_scripts:2\n");
        _store.Send("SCRIPT FLUSH\nINFO memory\n").ShouldContain("\nnumber_of_cached_scripts:0\n");
    }

    [Fact]
    public void Calls_are_counted_and_what_they_take_is_estimated_from_those_that_were_timed()
    {
        _store.Time.Step = TimeSpan.FromMicroseconds(3);
        for (var i = 0; i < 20; i++)
            _store.Send("GET a\n");
        _store.Send("GET\nINCR a\nSET s x\nINCR s\nCLIENT ID\nINCR s\n");
        _store.Time.Step = TimeSpan.Zero;
        var info = _store.Send("INFO commandstats\n");
        info.ShouldContain("\ncmdstat_get:calls=20,usec=60,usec_per_call=3.00,rejected_calls=1,failed_calls=0\n");
        info.ShouldContain("\ncmdstat_incr:calls=3,usec=9,usec_per_call=3.00,rejected_calls=0,failed_calls=2\n");
        info.ShouldContain("\ncmdstat_client|id:calls=1,");
        info.ShouldNotContain("cmdstat_decr");
        _store.Send("CONFIG RESETSTAT\n");
        _store.Send("INFO commandstats\n").ShouldBe(
            "# Commandstats\n"
            + "cmdstat_config|resetstat:calls=1,usec=0,usec_per_call=0.00,rejected_calls=0,failed_calls=0\n\n");
    }

    [Fact]
    public void Errors_are_counted_by_their_first_word()
    {
        _store.Send("nonsense\nGET\nINCR a b\n\"a\nHELLO 9\nSET\n");
        _store.Resp("AUTH", "a", "b").ShouldStartWith("-WRONGPASS");
        _store.Send("INFO errorstats\n").ShouldBe(
            "# Errorstats\nerrorstat_ERR:count=5\nerrorstat_NOPROTO:count=1\nerrorstat_WRONGPASS:count=1\n\n");
        _store.Send("INFO stats\n").ShouldContain("\ntotal_error_replies:7\n");
    }

    [Fact]
    public void An_error_that_replaces_the_replies_of_a_batch_is_counted()
    {
        _store.Parts.Statistics.CountLateError("TIMEOUT needed acknowledgements from 2 of 3 voters");
        _store.Send("INFO errorstats\n").ShouldBe("# Errorstats\nerrorstat_TIMEOUT:count=1\n\n");
    }

    // As redis-server 7.0.15 counts them.
    [Theory]
    [InlineData("GET s", 1, 0)]
    [InlineData("MGET s none h", 2, 1)]
    [InlineData("EXISTS s h none", 2, 1)]
    [InlineData("TYPE none", 0, 1)]
    [InlineData("TTL s", 1, 0)]
    [InlineData("STRLEN s", 1, 0)]
    [InlineData("LCS s s", 2, 0)]
    [InlineData("HGET h f", 1, 0)]
    [InlineData("HGET h none", 1, 0)]
    [InlineData("HGET none f", 0, 1)]
    [InlineData("HMGET h f none", 1, 0)]
    [InlineData("HGETALL none", 0, 1)]
    [InlineData("HLEN s", 1, 0)]
    [InlineData("GETDEL s", 1, 0)]
    [InlineData("INCR n", 0, 0)]
    [InlineData("HINCRBY h f 1", 0, 0)]
    [InlineData("MEMORY USAGE s", 0, 0)]
    public void Keys_that_commands_read_are_counted_as_hits_and_misses(string command, int hits, int misses)
    {
        _store.Send("SET s abc\nHSET h f 1\n");
        _store.Send(command + "\n");
        _store.Send("INFO stats\n").ShouldContain($"\nkeyspace_hits:{hits}\nkeyspace_misses:{misses}\n");
    }

    [Fact]
    public void The_rate_of_commands_is_that_of_the_last_seconds()
    {
        for (var tick = 1; tick <= 30; tick++)
        {
            _store.Send("PING\nPING\n");
            _store.Parts.Statistics.SampleRate(100 * tick);
        }
        _store.Send("INFO stats\n").ShouldContain("\ninstantaneous_ops_per_sec:20\n");
    }
}
