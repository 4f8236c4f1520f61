using KvStore.Simulator.Checks;
using KvStore.Simulator.Checks.Consensus;

namespace KvStore.Simulator.Tests.Checks;

/// <summary>The checks of the levels above leader, on small histories.</summary>
public sealed class ConsensusInvariantTests : IDisposable
{
    private readonly ObservedRun _run = new();

    public void Dispose() => _run.Dispose();

    [Theory]
    [InlineData("*3\r\n$2\r\n-5\r\n$-1\r\n$1\r\n5\r\n", true)]
    [InlineData("*3\r\n$2\r\n-5\r\n$-1\r\n$-1\r\n", false)]
    public void A_read_of_all_accounts_must_add_up(string reply, bool passes)
    {
        var check = new BankKeepsItsTotal(_run.View);
        _run.Start(check);
        _run.Return(_run.Call("MGET", "account:0", "account:1", "account:2"), reply);

        Passes(check.AtEnd).ShouldBe(passes);
    }

    [Theory]
    [InlineData("$1\r\n5\r\n", true)]
    [InlineData("$1\r\n4\r\n", false)]
    public void The_reads_of_one_transaction_must_add_up(string second, bool passes)
    {
        var check = new BankKeepsItsTotal(_run.View);
        _run.Start(check);
        var first = _run.Call("GET", "account:0");
        _run.Return(_run.View.History.Call(0, _run.Machine, ["GET", "account:1"], first.Id), second);
        _run.Return(first, "$2\r\n-5\r\n");

        Passes(check.AtEnd).ShouldBe(passes);
    }

    [Theory]
    [InlineData(":1\r\n", "*1\r\n$4\r\nv0.1\r\n", true)]
    [InlineData(":1\r\n", "*0\r\n", false)]
    [InlineData("-TIMEOUT it may have been applied\r\n", "*0\r\n", true)]
    [InlineData("-NOQUORUM not applied\r\n", "*1\r\n$4\r\nv0.1\r\n", false)]
    public void A_list_must_agree_with_the_reply_to_its_append(string pushed, string read, bool passes)
    {
        var check = new TransactionsAreSerializable(_run.View);
        _run.Start(check);
        _run.Return(_run.Call("RPUSH", "log:0", "v0.1"), pushed);
        _run.Return(_run.Call("LRANGE", "log:0", "0", "-1"), read);

        Passes(check.AtEnd).ShouldBe(passes);
    }

    [Theory]
    [InlineData("SET k v0.1", "GET k", "$4\r\nv0.1\r\n")]
    [InlineData("RPUSH k v0.1", "LRANGE k 0 -1", "*1\r\n$4\r\nv0.1\r\n")]
    [InlineData("SADD k v0.1", "SMEMBERS k", "*1\r\n$4\r\nv0.1\r\n")]
    [InlineData("INCR k", "INCR k", ":1\r\n")]
    public void A_write_may_be_seen_only_once_it_is_in_the_ledger(string write, string read, string reply)
    {
        _run.Start(new OnlyCommittedIsSeen(_run.View));
        Passes(() => _run.Return(_run.Call(read.Split(' ')), reply)).ShouldBeFalse();

        _run.Execute(write.Split(' '));

        Passes(() => _run.Return(_run.Call(read.Split(' ')), reply)).ShouldBeTrue();
    }

    [Fact]
    public void Two_committed_mutations_under_one_number_are_a_violation()
    {
        var known = Ledgers.Set(1, "k", "a") with { IsCommitted = true };

        Passes(() => new EntriesAreDecidedOnce(_run.View).OnContradicted(known, known with { Value = "b" }))
            .ShouldBeFalse();
    }

    private static bool Passes(Action look)
    {
        var error = Record.Exception(look);
        error?.ShouldBeOfType<InvariantViolationException>();
        return error is null;
    }
}
