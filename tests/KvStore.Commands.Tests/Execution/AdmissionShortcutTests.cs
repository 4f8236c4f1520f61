using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Execution;

public sealed class AdmissionShortcutTests
{
    // These flags are results, which admission does not examine again.
    private const Checks Findings = Checks.Arity | Checks.Transaction | Checks.Pause | Checks.Round;

    private static readonly string[] Obstacles =
    [
        "MULTI\n", "SUBSCRIBE c\n", "MONITOR\n", "CLIENT PAUSE 1000 WRITE\n",
        "ACL SETUSER u on nopass +get ~*\nAUTH u p\n",
    ];

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_command_that_runs_at_once_would_pass_every_check(long memoryLimitBytes)
    {
        var (random, admitted) = (new Random(TestSeed.Value), 0);
        using var nodes = new TestNodes(new() { MemoryLimitBytes = memoryLimitBytes });
        for (var round = 0; round < 200; round++)
        {
            var (store, session) = (random.Next(2) == 0 ? nodes.Leader : nodes.Follower, TestStore.Connect(10 + round));
            store.Parts.Pause.End();
            store.SendAs(session, Obstacles.ElementAtOrDefault(random.Next(2 * Obstacles.Length)) ?? "PING\n");
            session.Chosen = new(new(Level()), new(Level()), Level());
            session.UpdateLevels();
            var state = new NodeState(random.Next(6) == 0 ? Errors.Loading : null, random.Next(6) == 0 ? "ERR" : null);
            admitted += CountAdmitted(store, session, state, random);
        }
        admitted.ShouldBeGreaterThan(500);

        ConsistencyLevel Level() => (ConsistencyLevel)random.Next(random.Next(1, 6));
    }

    private static int CountAdmitted(TestStore store, ClientSession session, NodeState state, Random random)
    {
        var (batch, parser) = (new CommandBatch(store.Limits), new RequestParser(store.Limits, StoreCommands.Table));
        var (admission, admitted) = (store.Parts.Admission, 0);
        foreach (var spec in StoreCommands.Table.All)
        {
            var words = Enumerable.Repeat("NX", Math.Max(Math.Abs(spec.Arity) - random.Next(3), 0));
            batch.Reset();
            parser.Parse(Encoding.ASCII.GetBytes(TestStore.Encode([spec.Name, .. words])), batch);
            var context = store.Parts.Executor.ContextFor(session, batch.Reply);
            context.Spec = spec;
            context.Point(batch.ArgumentsOf(in batch[0]));
            if (admission.ChecksFor(spec, in context, in state) != Checks.None)
                continue;
            admitted++;
            admission.Decide(~Findings, batch, ref context, in state).ShouldBe(Verdict.Run, spec.Name);
            spec.Accepts(context.Count).ShouldBeTrue(spec.Name);
            session.Transaction.ShouldBeNull(spec.Name);
            store.Parts.Pause.Holds(spec, context.Arguments, session).ShouldBeFalse(spec.Name);
        }
        return admitted;
    }
}
