using System.Text;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Sessions;
using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Tests.Races;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Context;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Sweep;

/// <summary>The start of the last reply to a pipeline, and the most that one of its turns has cost.</summary>
internal readonly record struct Outcome(string Reply, long AllocatedBytes, long HeldBytes, long Accesses, int Turns)
{
    public bool IsError => Reply.StartsWith('-');
}

/// <summary>A store that believes its heap to be small, and that measures each turn.</summary>
internal sealed class SmallNode : IDisposable
{
    public const int HeapBytes = 8 << 20;

    /// <summary>A command may take its steps twice, to measure its reply first.</summary>
    public const long MaxAccesses = 2L * WorkLimit.MaxSteps;

    private const int ShownBytes = 200;
    private const int MaxTurns = 10_000;

    /// <summary>The memory account then has 6 MiB for a request.</summary>
    private static readonly ReplicaSettings Settings = new()
    {
        MachineMemoryBytes = 6 * HeapBytes, LongestMessageBytes = 1 << 20,
    };

    private readonly Interpreters _lua = new();
    private readonly MemoryBudget _budget = new(HeapBytes / 4, HeapBytes);
    private readonly CountingKeyspace _keyspace;
    private long _sessions = 100;

    public SmallNode()
    {
        Store = new(settings: Settings, scripts: _lua.Create(), memory: _budget);
        _keyspace = CountingKeyspace.Of(Store);
        _keyspace.MaxAccesses = MaxAccesses;
        Run(Move.Definitions);
    }

    public TestStore Store { get; }

    /// <summary>Runs commands that semicolons separate.</summary>
    public Outcome Run(string commands) => Run([.. commands.Split("; ").Select(static text => text.Split(' '))]);

    /// <summary>Runs a pipeline on a new connection, until it ends or blocks.</summary>
    public Outcome Run(string[][] commands)
    {
        var (session, batch) = (TestStore.Connect(_sessions++), new CommandBatch(Store.Limits));
        var parser = new RequestParser(Store.Limits, Store.Parts.Table);
        var claim = new ReplyClaim(_budget, batch, session);
        batch.Output.Claim = claim;
        var outcome = new Outcome("", 0, 0, 0, 0);
        foreach (var words in commands)
        {
            ReadOnlyMemory<byte> input = Encoding.Latin1.GetBytes(TestStore.Encode(words));
            parser.Parse(input, batch).ShouldBe(input.Length);
            if (!TryFinish(batch, session, ref outcome))
                break;
            batch.Reset();
        }
        session.Closing = true;
        Store.Dispatcher.Run(batch, session);
        Store.Parts.Connections.End(session);
        claim.Release();
        return outcome;
    }

    public void Dispose()
    {
        Store.Dispose();
        _lua.Dispose();
    }

    private bool TryFinish(CommandBatch batch, ClientSession session, ref Outcome outcome)
    {
        while (true)
        {
            _keyspace.Accesses = 0;
            var before = GC.GetAllocatedBytesForCurrentThread();
            var status = Store.Dispatcher.Run(batch, session);
            var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            outcome = new(
                Encoding.Latin1.GetString(batch.Output.Written[..Math.Min(batch.Output.Length, ShownBytes)]),
                Math.Max(outcome.AllocatedBytes, allocated),
                Math.Max(outcome.HeldBytes, (session.Continuation as SlicedReply)?.SizeBytes ?? 0),
                Math.Max(outcome.Accesses, _keyspace.Accesses),
                outcome.Turns + 1);
            batch.Output.Clear();
            _budget.EndBurst(nowMs: 0);
            while (Store.Removals.HasWork)
                Store.Removals.RunSlice();
            Store.Replica.Flush();
            Store.Replica.Outbox.Clear();
            if (status == BatchStatus.Done)
                return true;
            var waitsForOthers = session.Continuation is IOutsideWork
                || (status == BatchStatus.Suspended && session.Wait is not SliceWait);
            if (status == BatchStatus.Close || waitsForOthers)
                return false;
            outcome.Turns.ShouldBeLessThan(MaxTurns, "A command does not end.");
        }
    }
}
