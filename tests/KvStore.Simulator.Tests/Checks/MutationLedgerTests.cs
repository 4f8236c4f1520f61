using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Tests.Checks;

public sealed class MutationLedgerTests
{
    private readonly MutationLedger _ledger = new();
    private readonly List<Written> _accepted = [];

    public MutationLedgerTests() => _ledger.Accepted = _accepted.Add;

    [Fact]
    public void What_comes_again_is_taken_down_once()
    {
        _ledger.Add(Message(1, "a"));
        _ledger.Add(Message(1, "a"));

        _accepted.ShouldHaveSingleItem().Value.ShouldBe("a");
    }

    [Fact]
    public void A_number_that_comes_again_with_something_else_is_found()
    {
        Written? other = null;
        _ledger.Contradicted = (_, published) => other = published;
        _ledger.Add(Message(1, "a"));
        _ledger.Add(Message(1, "b"));

        other.ShouldNotBeNull().Value.ShouldBe("b");
    }

    [Fact]
    public void A_commit_origin_that_uses_a_number_twice_keeps_both_mutations_and_numbers_neither()
    {
        foreach (var (number, value) in ((long, string)[])[(1, "a"), (2, "b"), (2, "c"), (3, "d"), (2, "b")])
            _ledger.Add(Message(number, value, clock: value[0]), isCommitted: true);

        _accepted.Select(static written => written.Value).ShouldBe(["a", "b", "c", "d"]);
        _ledger.Of(Ledgers.Origin).ShouldHaveSingleItem().Value.ShouldBe("a");
    }

    [Fact]
    public void A_missed_mutation_ends_the_run() =>
        Should.Throw<InvalidOperationException>(() => _ledger.Add(Message(2, "b"))).Message.ShouldContain("mutation 1");

    private static Mutations Message(long number, string value, ulong? clock = null)
    {
        var bytes = System.Text.Encoding.UTF8.GetBytes(value);
        var (buffer, version) = (new byte[200], Ledgers.Version(clock ?? (ulong)number));
        var length = new EntryRecord(RecordKind.Value, version, default, 0, "k"u8, bytes)
            .Write(buffer, Ledgers.Origin);
        return new Mutations(Ledgers.Origin, number, 1, buffer.AsMemory(0, length));
    }
}
