using System.Buffers;
using System.Text;
using KvStore.Client;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Clients;

/// <summary>
/// One client: sends a command, or a few at once, now and then as a transaction, waits for the replies, thinks, and
/// goes on; where a node does not answer within its patience, or the connection breaks, it goes to another.
/// </summary>
internal sealed class SimulatedClient(
    int number,
    WorkloadPlan plan,
    Workload workload,
    SimulatedCluster cluster,
    EventQueue queue,
    Random random,
    ClientHistory history)
{
    /// <summary>So many commands at once are a transaction.</summary>
    private const int InTransaction = 4;

    /// <summary>Clients at level leader move on, or all would stay on the first node to serve, which leads.</summary>
    private const int RoundsPerNode = 25;

    private static readonly TimeSpan Reconnect = TimeSpan.FromMilliseconds(100);

    private readonly Queue<ClientOperation> _waiting = new();

    // One for each unanswered transaction or script, and null for each other command.
    private readonly Queue<TransactionReplies?> _expected = new();
    private IClientConnection? _connection;
    private Machine? _first;
    private Round? _next;
    private bool _hasFailed;
    private long _asked;

    /// <summary>False once it sends nothing more.</summary>
    public bool IsActive { get; set; } = true;

    private Machine? Machine => (_connection as ResumingConnection)?.Machine ?? _first;

    /// <summary>Begins after a while.</summary>
    public void Begin() => queue.After(Think(), Next);

    private void Next()
    {
        // A watch would keep its link to the leader open, and so would a session.
        if (!IsActive && (_next is not null || plan.Resumes))
            Leave();
        if (!IsActive)
            return;
        if (Machine?.Process is { IsStopping: true } || (plan.UsesLeader && random.Next(RoundsPerNode) == 0))
            Leave();
        // A session may be between two nodes, and an operation is noted at one that runs.
        var isBetweenNodes = _connection is { IsBroken: false } && Machine is { IsRunning: false };
        if (isBetweenNodes || (_connection is null or { IsBroken: true } && !TryConnect()))
        {
            queue.After(Reconnect, Next);
            return;
        }
        var round = _next
            ?? (plan.UsesLeader ? workload.DrawRound(number, Machine!.Clock.NowMs, plan) : DrawRound());
        var output = new ArrayBufferWriter<byte>();
        Write(round, output);
        if (plan is { Pipelines: true, UsesLeader: true, IsWeak: false, TakesLocks: false, Renews: false }
            && !plan.ChangesIndexes && round.MayBeJoined && random.Next(2) == 0)
        {
            foreach (var later in workload.DrawPipeline(number, Machine!.Clock.NowMs, plan))
                Write(later, output);
        }
        _next = round.Next;
        _connection!.Send(output.WrittenMemory);
        var asked = ++_asked;
        queue.After(round.Patience ?? plan.Patience, () => GiveUp(asked));
    }

    private Round DrawRound()
    {
        var count = random.Next(8) == 0 ? random.Next(2, 6) : 1;
        var commands = count == InTransaction ? workload.InOneSlot(() => Draw(count).ToList()) : [.. Draw(count)];
        var isTransaction = count == InTransaction
            && commands.TrueForAll(TransactionReplies.MayHold);
        return new(isTransaction ? RoundKind.Transaction : RoundKind.Pipeline, commands);
    }

    private void Write(Round round, ArrayBufferWriter<byte> output)
    {
        var earlier = _waiting.Count;
        int? transaction = round.Kind == RoundKind.Pipeline ? null : history.Operations.Count;
        foreach (var command in round.Commands)
        {
            _waiting.Enqueue(history.Call(number, Machine!, command, transaction, plan.IsWeak));
            if (transaction is null)
                _expected.Enqueue(null);
        }
        if (transaction is not null)
            _expected.Enqueue(new(round.Commands.Count, isScript: round.Kind == RoundKind.Script));

        if (round.Kind == RoundKind.Script)
        {
            RequestWriter.Write(output, [.. round.AsScript(declaresKey: plan.Tags > 0).Select(Encoding.UTF8.GetBytes)]);
            return;
        }
        if (transaction is not null)
            RequestWriter.Write(output, ["MULTI"u8.ToArray()]);
        foreach (var operation in _waiting.Skip(earlier))
        {
            if (operation.Command == Mistakes.Raw)
                output.Write(Encoding.UTF8.GetBytes(operation.Arguments[1]));
            else
                RequestWriter.Write(output, [.. Sent(operation).Select(Encoding.UTF8.GetBytes)]);
        }
        if (transaction is not null)
            RequestWriter.Write(output, ["EXEC"u8.ToArray()]);
    }

    private string[] Sent(ClientOperation operation) => plan.UsesLeader ? operation.Arguments
        : plan.Tags == 0 ? ScriptedCommand.Of(operation)
        : ScriptedCommand.OfOneKey(operation);

    private IEnumerable<string[]> Draw(int count)
    {
        for (var left = count; left > 0; left--)
            yield return workload.Draw(number, Machine!.Clock.NowMs);
    }

    private bool TryConnect()
    {
        var running =
            plan.OneNode ? cluster.Machines.Take(1).Where(static m => m.IsRunning).ToList() : cluster.Running.ToList();
        // As behind a load balancer, so that any error counts against the leader.
        if (plan.UsesLeader)
            running.RemoveAll(static m => m.Process is not { IsStopping: false, Replica.Ready: true });
        if (running.Count == 0)
            return false;
        // What it was may yet learn that its process has ended, which is no news of the one that comes.
        Leave();
        _first = running[random.Next(running.Count)];
        IClientConnection connection = plan.Resumes
            ? new ResumingConnection(_first, cluster, queue, random, history, plan.Levels) { Troubled = OnTroubled }
            : new Connection(
                queue, _first.Process!, history.NextConnection(), _first.Clock.NowMs, Delay, plan.Levels);
        connection.Replied = OnReply;
        connection.Broken = OnBroken;
        _connection = connection;
        return true;
    }

    private void OnReply(Reply reply)
    {
        if (_waiting.Count == 0)
        {
            history.SurplusReply ??= reply;
            return;
        }
        IReadOnlyList<Reply>? answers = [reply];
        if (_expected.Peek()?.TryComplete(reply, out answers) == false)
            return;
        _expected.Dequeue();
        foreach (var answer in answers!)
            history.Return(_waiting.Dequeue(), Machine!, answer);
        _hasFailed |= reply.IsError;
        if (_waiting.Count > 0)
            return;
        _asked++;
        // A watch that is not followed by its transaction would abort a later one.
        if (_hasFailed && _next is not null)
            Leave();
        _hasFailed = false;
        // One that loads says so for long: another may serve.
        if (reply.IsError && !plan.OneNode && random.Next(4) == 0)
            Leave();
        queue.After(Think(), Next);
    }

    private void GiveUp(long asked)
    {
        if (asked != _asked)
            return;
        if (plan.Collections)
            _connection?.Close();
        if (_waiting.TryPeek(out var waiter) && CollectionCommands.Blocks(waiter.Arguments))
            _connection?.Unread = reply => waiter.EndUnread(queue.Now, reply);
        Leave();
        EndUnknown();
        queue.After(Think(), Next);
    }

    private void OnTroubled(TimeSpan until)
    {
        foreach (var operation in _waiting.Where(operation => operation.TroubledUntil < until))
            operation.TroubledUntil = until;
    }

    private void OnBroken()
    {
        (_first, _connection) = (Machine, null);
        if (_waiting.Count == 0)
            return;
        _asked++;
        EndUnknown();
        queue.After(Think(), Next);
    }

    private void EndUnknown()
    {
        _expected.Clear();
        while (_waiting.TryDequeue(out var operation))
            history.Return(operation, Machine!, reply: null);
    }

    private void Leave()
    {
        _connection?.HangUp();
        (_connection, _next) = (null, null);
    }

    private TimeSpan Think() => plan.Think * -Math.Log(1 - random.NextDouble());

    private TimeSpan Delay() => TimeSpan.FromMicroseconds(random.Next(20, 500));
}
