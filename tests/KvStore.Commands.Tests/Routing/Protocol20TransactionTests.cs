using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>At protocol 20 with <c>wait-for-copy</c> off, a transaction has no receipt.</summary>
public sealed class Protocol20TransactionTests()
    : PipelinedTransactionSpec(new() { NewestProtocol = ProtocolVersion.Oldest })
{
    private const string Increment = "MULTI; INCR n; EXEC";

    [Fact]
    public void No_transaction_runs_again_when_the_replies_die_with_the_leader()
    {
        Nodes.Net.TurnCopiesOff();
        var client = Connect();

        CrashBeforeReplying(client, [.. Repeat(Increment, 3), "MULTI", "GET n", "EXEC"])
            .ShouldMatch("^(OK QUEUED ERR TIMEOUT [^A-Z]*){3}OK QUEUED 3$");

        client.Lines("INCR n").ShouldBe("4");
    }

    [Fact]
    public void A_transaction_after_a_delete_does_not_run_again()
    {
        Nodes.Net.TurnCopiesOff();
        var client = Connect();

        CrashBeforeReplying(client, Repeat($"DEL linked; {Increment}", 1)).ShouldContain("QUEUED ERR TIMEOUT");

        client.Lines("INCR n").ShouldBe("2");
    }
}
