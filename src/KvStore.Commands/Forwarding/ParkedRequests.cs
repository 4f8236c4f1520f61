using System.Buffers.Binary;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Sessions;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Facets;
using KvStore.Core.Replication.Leading;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Forwarding;

/// <summary>Other gateways' blocking commands on the leader. They wait in the same queues as its own clients.</summary>
internal sealed class ParkedRequests(CommandExecutor executor)
{
    private readonly Leadership _leadership = executor.Views.Replica.Leadership;
    private readonly ByteWriter _result = new();

    /// <inheritdoc cref="ForwardedExecutor.Served"/>
    public Queue<(IncomingRequest Request, byte[] Reply)> Served { get; } = new();

    /// <summary>Runs a blocking command. If it has to wait, parks its request and writes no reply.</summary>
    public void Run(
        IncomingRequest request, CommandSpec spec, RequestArguments arguments, ReplyWriter reply, ClientSession session)
    {
        var context = new CommandContext(executor, session, reply) { Spec = spec };
        context.Point(arguments);
        executor.CallBlocking(ref context);
        if (context.Waiter is not { } waiter)
            return;
        // The caller's session is reused for the next request.
        waiter.Session = session.CopyForLeader();
        waiter.NeedsLeader = true;
        waiter.Answer = bytes => Answer(request, [(byte)RunStatus.Ran], bytes);
        waiter.Evict = () => Evict(request, waiter);
        executor.Waiters.Add(waiter);
        var note = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(note, waiter.TimeoutMs);
        _leadership.Park(request, note, drop: () => executor.Waiters.Remove(waiter));
    }

    /// <summary>Answers a request after a later turn: its status and earlier replies, then its last reply.</summary>
    public void Answer(IncomingRequest request, ReadOnlySpan<byte> earlier, ReadOnlySpan<byte> reply)
    {
        _result.CutTo(0);
        _result.Block(reply);
        _leadership.Reserve(request, earlier.Length + _result.Length);
        Served.Enqueue((request, [.. earlier, .. _result.Bytes]));
    }

    private void Evict(IncomingRequest request, Waiter waiter)
    {
        executor.Waiters.Remove(waiter);
        _result.CutTo(0);
        ForwardFormat.WriteNotServed(_result, executor.Views.Replica.Groups.Map.Epoch);
        _leadership.Reserve(request, _result.Length);
        Served.Enqueue((request, _result.Bytes.ToArray()));
    }
}
