using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consistency;

/// <summary>Stories of the fields <c>f</c> and <c>g</c> of one hash, and of commands on its key.</summary>
public sealed class LinearizableFieldTests : IDisposable
{
    private static readonly byte[] F = new StorageKey(0, "k"u8, KeyType.Hash, "f"u8).ToArray();
    private static readonly byte[] G = new StorageKey(0, "k"u8, KeyType.Hash, "g"u8).ToArray();

    private readonly ReplicaCluster _cluster = LinearizableTests.Formed();

    private Replica N1 => _cluster.Replicas[0];

    private Replica N2 => _cluster.Replicas[1];

    private Replica N3 => _cluster.Replicas[2];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Each_node_appends_to_what_the_others_have_written_and_leaves_other_fields_alone()
    {
        _cluster.Loses = (_, to, message) => message is Mutations && to == N3.Incarnation;
        Append(N1, G).ShouldBe("x");
        for (var i = 1; i <= 9; i++)
            Append(_cluster.Replicas[i % 3], F).ShouldBe(new string('x', i));
        Get(N3, G).ShouldBe("x");
    }

    [Fact]
    public void A_field_that_was_read_stays_when_a_late_deletion_of_its_hash_arrives()
    {
        Append(N2, F).ShouldBe("x");
        var whole = new BallotClient(_cluster);
        var late = whole.Promised(N1);
        Append(N2, G).ShouldBe("x");
        Get(N3, F).ShouldBe("x");
        _cluster.Loses = static (_, _, _) => false;
        whole.Finish(N1, late, Delete).ShouldStartWith("TIMEOUT");
        Get(N3, F).ShouldBe("x");
    }

    [Fact]
    public void A_hash_is_deleted_above_a_field_that_is_still_on_its_way()
    {
        Append(N1, F).ShouldBe("x");
        var client = new BallotClient(_cluster, F);
        var round = client.Ask(N1, new Contention { AsksForPromise = true })!;
        client.Await(round);
        _cluster.AheadMs[N1] = 300;
        _cluster.Loses = (from, _, message) => from == N1.Incarnation && message is not QuorumHold;
        _cluster.Turn(N1, r =>
        {
            r.Quorum.Admit(round, 1, 2).ShouldBeTrue();
            AppendHere(r, F).ShouldBe("xx");
            r.Quorum.JoinBallotHold(round, 1, 2);
        });
        _cluster.DeliverAll();
        new BallotClient(_cluster).Execute(N2, writes: true, Delete).ShouldBe("1");
        _cluster.Loses = static (_, _, _) => false;
        _cluster.Run(5_000);
        Get(N3, F).ShouldBe("");
    }

    [Fact]
    public void A_node_that_knows_only_a_deleted_field_does_not_take_the_hash_for_absent()
    {
        _cluster.Loses = (from, to, message) =>
            (from == N3.Incarnation || to == N3.Incarnation) && message is not (QuorumRead or QuorumReport);
        Append(N1, G).ShouldBe("x");
        Append(N1, F).ShouldBe("x");
        _cluster.Tick();
        _cluster.Turn(N3, static r => AppendHere(r, F));
        _cluster.Turn(N3, static r => r.Data.Delete(F));
        var whole = new BallotClient(_cluster);
        var round = whole.Ask(N3, new Contention { AsksForPromise = true })!;
        whole.Await(round);
        N3.Quorum.Admit(round, 1, 1).ShouldBeFalse();
        _cluster.Loses = static (_, _, _) => false;
        whole.Execute(N3, writes: true, Delete).ShouldBe("1");
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Only_a_command_that_deletes_writes_a_key_that_all_know_to_be_absent(bool deletes, int written)
    {
        var client = new BallotClient(_cluster);
        client.Get(N1).ShouldBe("(nil)");
        var round = client.Promised(N1);
        var before = N1.Status.LastNumber;
        _cluster.Turn(N1, r =>
        {
            r.Quorum.Admit(round, 1, 1, deletes).ShouldBeTrue();
            r.Quorum.JoinBallotHold(round, 1, 1);
        });
        (N1.Status.LastNumber - before).ShouldBe(written);
    }

    [Fact]
    public void A_field_is_not_written_again_while_another_node_is_promised_its_hash()
    {
        Append(N2, F).ShouldBe("x");
        new BallotClient(_cluster).Promised(N1);
        var client = new BallotClient(_cluster, F);
        var round = client.Ask(N2, new Contention { AsksForPromise = true })!;
        client.Await(round);
        _cluster.Turn(N2, r => r.Quorum.JoinBallotHold(round, 1, 2).ShouldBeNull());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Voters_answer_once_about_a_hash_whose_field_fills_a_message(bool hidesString)
    {
        _cluster.Turn(N1, r =>
        {
            ReplicaCluster.Set(r, "k", "before");
            if (!hidesString)
                Delete(r);
            r.Data.Set(F, new byte[300_000]);
        });
        _cluster.DeliverAll();
        N2.Quorum.JoinBallot(new Contention())!.Add("k"u8.ToArray());
        var reports = 0;
        _cluster.Loses = (_, _, message) => message is QuorumReport && ++reports > 10;
        new BallotClient(_cluster).Ask(N2, new Contention());
        _cluster.DeliverAll();
        reports.ShouldBe(2);
    }

    private string Append(Replica node, byte[] field) =>
        new BallotClient(_cluster, field).Execute(node, writes: true, r => AppendHere(r, field));

    private string Get(Replica node, byte[] field) =>
        new BallotClient(_cluster, field).Execute(node, writes: false, r => GetHere(r, field));

    private static string Delete(Replica node) => node.Data.Delete("k"u8) ? "1" : "0";

    private static string GetHere(Replica node, byte[] field) =>
        node.Data.TryGet(field, out var entry) ? Encoding.UTF8.GetString(entry.Value) : "";

    private static string AppendHere(Replica node, byte[] field)
    {
        var value = GetHere(node, field) + "x";
        node.Data.Set(field, Encoding.UTF8.GetBytes(value), 0);
        return value;
    }
}
