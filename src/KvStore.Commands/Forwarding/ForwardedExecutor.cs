using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Sessions;
using KvStore.Core.Binary;
using KvStore.Core.Memory;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Leading;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Forwarding;

/// <summary>Runs forwarded requests on the leader, each within one turn unless it has to wait.</summary>
/// <param name="executor">Runs the commands.</param>
public sealed class ForwardedExecutor(CommandExecutor executor)
{
    /// <summary>A request larger than this does not keep its memory for the next one.</summary>
    private const int RetainedBytes = 1024 * 1024;

    private readonly Replica _replica = executor.Views.Replica;
    private readonly ForwardedUsers _users = new(executor.Table);
    private readonly List<(CommandSpec Spec, int First, int Count, ReplyFormat Format)> _commands = [];
    private readonly ArgumentList _arguments = new();
    private readonly ByteWriter _result = new();
    private readonly WaiterRunner _waiters = new(executor);
    private readonly ParkedRequests _parked = new(executor);
    private readonly ReplyBuffer _output = new(executor.Limits.MaxReplyBytes);
    private readonly ClientSession _session = new(id: 0, address: "", localAddress: "", connectedAtMs: 0);
    private SlotScope _watched;

    private ReplyWriter Reply => field ??= new ReplyWriter(_output);

    /// <summary>Requests that had to wait, and have been served since. The caller must take and answer them.</summary>
    public Queue<(IncomingRequest Request, byte[] Reply)> Served => _parked.Served;

    /// <summary>Runs a request and returns the reply for its gateway; null if it has to wait.</summary>
    public byte[]? Run(IncomingRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var session = _session;
        _result.CutTo(0);
        if (Read(request.Payload, session, out var isTransaction, out var isWatchBroken) is { } unreadable)
            Refuse(unreadable);
        else if (!(isTransaction ? ServesTransaction() : Serves(_commands[0].Spec, 0, _commands[0].Count)))
            ForwardFormat.WriteNotServed(_result, _replica.Groups.Map.Epoch);
        else if (RemovalLocking(isTransaction ? _commands.Count : 1) is { } removal)
            RetryAfter(removal, request);
        else if (isTransaction)
            RunTransaction(session, isWatchBroken);
        else
            RunPipeline(session, request);
        if (_waiters.HasReady)
            _waiters.Serve();
        if (request.Payload.Length > RetainedBytes)
            _arguments.Release();
        _output.Clear();
        return _result.Length == 0 ? null : _result.Bytes.ToArray();
    }

    private void RunPipeline(ClientSession session, IncomingRequest request)
    {
        _result.Byte((byte)RunStatus.Ran);
        var state = executor.Admission.ReadState(hasStarted: true);
        foreach (var (spec, first, count, format) in _commands)
        {
            // The gateway forwards the rest again: the output is full, or a slow command may have cost the leadership.
            if (_result.Length >= executor.Limits.MaxOutputBytes
                || (_result.Length > 1 && !_replica.Leadership.IsLeading))
                return;
            // Likewise if the command's key is locked. It then waits as the first command of its request.
            if (executor.Removals.Count > 0
                && executor.Admission.RemovalLocking(spec, _arguments.Take(first, count)) is not null)
                return;
            if (!Serves(spec, first, count))
                return;
            Begin(format);
            if (executor.Admission.RefusalByNode(spec, in state) is { } refusal)
                executor.RefuseNested(spec, refusal, Reply);
            else if (spec.Has(CommandFlags.Blocking) && _commands.Count == 1)
                _parked.Run(request, spec, _arguments.Take(first, count), Reply, session);
            else if (spec.IsConstantTime)
                executor.CallNested(spec, _arguments.Take(first, count), Reply, session, isAlone: true);
            else
                RunTimed(spec, _arguments.Take(first, count), session);
            if (session.Waiting is Removal removal)
            {
                AnswerAfter(removal, request, format);
                return;
            }
            // Only a command that was parked has no reply.
            if (_output.Length == 0)
                _result.CutTo(0);
            else
                _result.Block(_output.Written);
            if (_waiters.HasReady)
                _waiters.Serve();
        }
    }

    private bool Serves(CommandSpec spec, int first, int count) =>
        !_replica.Groups.IsActive || executor.Placement.RunsHere(spec, _arguments.Take(first, count), _session);

    private bool ServesTransaction()
    {
        if (!_replica.Groups.IsRouting)
            return true;
        var scope = _watched;
        foreach (var (spec, first, count, _) in _commands)
            scope = scope.With(executor.Placement.Of(spec, _arguments.Take(first, count), _session));
        return executor.Placement.MayUse(scope);
    }

    private void RetryAfter(Removal removal, IncomingRequest request) =>
        removal.Ended += () => _replica.Leadership.PutBack(request);

    // The request ends with the command that began the removal, and the gateway forwards the rest again.
    private void AnswerAfter(Removal removal, IncomingRequest request, ReplyFormat format)
    {
        var earlier = _result.Bytes.ToArray();
        _result.CutTo(0);
        _session.Waiting = null;
        _replica.Leadership.Reserve(request, earlier.Length);
        removal.Ended += () =>
        {
            Begin(format);
            removal.WriteReply(Reply);
            Reply.ForgetError();
            _parked.Answer(request, earlier, _output.Written);
        };
    }

    // The removal that locks a key of one of the first commands; null if there is none.
    private Removal? RemovalLocking(int commands)
    {
        for (var i = 0; i < commands && executor.Removals.Count > 0; i++)
        {
            var (spec, first, count, _) = _commands[i];
            if (executor.Admission.RemovalLocking(spec, _arguments.Take(first, count)) is { } removal)
                return removal;
        }
        return null;
    }

    private void RunTimed(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        var startedAt = executor.Time.GetTimestamp();
        executor.CallNested(spec, arguments, Reply, session, isAlone: true);
        executor.PassTime(executor.Time.GetElapsedTime(startedAt).TotalMicroseconds);
    }

    private void RunTransaction(ClientSession session, Func<bool>? isWatchBroken)
    {
        var state = executor.Admission.ReadState(hasStarted: true);
        foreach (var (spec, _, _, _) in _commands)
        {
            if (executor.Admission.RefusalByNode(spec, in state) is not { } refusal)
                continue;
            Refuse(refusal);
            return;
        }
        // After the refusals, because making room may evict a watched key.
        if (isWatchBroken?.Invoke() == true)
        {
            _result.Byte((byte)RunStatus.WatchBroken);
            return;
        }
        _result.Byte((byte)RunStatus.Ran);
        // One reply, so that the limit on a reply applies to all commands together.
        Begin(ReplyFormat.Resp2);
        var startedAt = executor.Time.GetTimestamp();
        var isUndoable = _commands.Exists(static command => command.Spec.MayWrite) && executor.Running.TryBegin();
        foreach (var (spec, first, count, format) in _commands)
        {
            var arguments = _arguments.Take(first, count);
            var start = _output.Length;
            Reply.SwitchTo(format);
            executor.CallInTransaction(spec, arguments, Reply, session);
            if (executor.Running.Excess is not null)
                break;
            _result.Block(_output.Written[start..]);
        }
        if (isUndoable && executor.Running.End() is { } excess)
        {
            _result.CutTo(0);
            Refuse(excess);
        }
        executor.PassTime(executor.Time.GetElapsedTime(startedAt).TotalMicroseconds);
    }

    private void Begin(ReplyFormat format)
    {
        _output.Clear();
        Reply.Begin(format);
    }

    private void Refuse(string error)
    {
        _result.Byte((byte)RunStatus.Refused);
        _result.Block(Encoding.Latin1.GetBytes(error));
    }

    // Reads the whole request first, so that a bad one runs nothing. Returns its error, or null.
    private string? Read(
        ReadOnlyMemory<byte> payload, ClientSession session, out bool isTransaction, out Func<bool>? isWatchBroken)
    {
        (isTransaction, isWatchBroken, _watched) = (false, null, default);
        _commands.Clear();
        _arguments.Clear();
        try
        {
            var from = new ByteReader(payload, "forwarded request");
            isTransaction = ForwardFormat.ReadHeader(ref from, session, _users);
            isWatchBroken = isTransaction ? ReadWatch(ref from) : null;
            while (!from.IsEmpty)
                ReadCommand(ref from);
            return _commands.Count > 0 ? null : throw from.Malformed("no command");
        }
        catch (FormatException error)
        {
            return $"ERR the leader could not read the request, which was not applied: {error.Message}";
        }
    }

    private void ReadCommand(ref ByteReader from)
    {
        var first = _arguments.Count;
        var format = ForwardFormat.ReadCommand(ref from, _arguments);
        var arguments = _arguments.Take(first, _arguments.Count - first);
        var spec = executor.Table.Find(arguments[0]);
        if (spec is { Subcommands.Count: > 0 } && arguments.Count > 1)
            spec = spec.FindSubcommand(arguments[1]);
        if (spec is null || !spec.Accepts(arguments.Count) || !ForwardFormat.RunsOnLeader(spec))
            throw from.Malformed("a command that this node does not run for others");
        _commands.Add((spec, first, arguments.Count, format));
    }

    private Func<bool>? ReadWatch(ref ByteReader from)
    {
        var count = from.Count(sizeof(int));
        if (count == 0)
            return null;
        var keys = new HashSet<byte[]>(BytesComparer.Instance);
        for (var i = 0; i < count; i++)
            keys.Add(from.Block().ToArray());
        _watched = keys.Aggregate(_watched, static (scope, key) => scope.With(SlotScope.Of(Slot.Of(key))));
        var seen = from.Vector();
        var buffer = Array.Empty<byte>();
        var watched = keys.GetAlternateLookup<ReadOnlySpan<byte>>();
        return () => _replica.Leadership.HasWrittenSince(
            seen, name => watched.Contains(StorageKey.Parse(name).Owner.In(ref buffer)));
    }
}
