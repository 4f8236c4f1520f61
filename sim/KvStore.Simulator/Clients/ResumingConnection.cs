using System.Buffers;
using KvStore.Client;
using KvStore.Commands.Sessions;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Clients;

/// <summary>
/// The client library's <see cref="ResumableSession"/> in virtual time. Its network is hostile too: now and then it
/// leaves a healthy node, whose copy of the request is already running, or arrives seconds later.
/// </summary>
internal sealed class ResumingConnection : IClientConnection
{
    /// <summary>One send in so many meets that.</summary>
    private const int TroubleRarity = 12;

    /// <summary>When TCP gives a silent machine up.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromMilliseconds(1_500);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(30);

    private readonly SimulatedCluster _cluster;
    private readonly EventQueue _queue;
    private readonly Random _random;
    private readonly ClientHistory _history;
    private readonly ConsistencyLevels _levels;
    private readonly ResumableSession _session;
    private readonly ReplyReader _reader = new();
    private Connection? _connection;
    private TimeSpan _nextDelay;
    private TimeSpan _waitsSince;
    private int _troubles;
    private bool _isHungUp;

    public ResumingConnection(
        Machine first, SimulatedCluster cluster, EventQueue queue, Random random, ClientHistory history,
        ConsistencyLevels levels)
    {
        (_cluster, _queue, _random, _history, _levels) = (cluster, queue, random, history, levels);
        _session = new(() => $"session {history.NextConnection()}") { AvoidsLoading = true };
        Connect(Machine = first);
    }

    /// <summary>Its current or last node.</summary>
    public Machine Machine { get; private set; }

    public Action<Reply>? Replied { get; set; }

    public Action? Broken { get; set; }

    public Action<Reply?>? Unread { get; set; }

    /// <summary>Called with the time until which a trouble of its own network lasts.</summary>
    public Action<TimeSpan>? Troubled { get; init; }

    public bool IsBroken { get; private set; }

    public void Send(ReadOnlyMemory<byte> requests)
    {
        (_troubles, _waitsSince) = (0, _queue.Now);
        _session.EndPlain();
        _session.Add(requests.Span);
        SendOutput();
    }

    public void HangUp()
    {
        (_isHungUp, Replied, Broken) = (true, null, null);
        if (!_session.IsWithdrawn)
            End();
    }

    public void Close()
    {
        _session.IsWithdrawn = true;
        _queue.After(TimeSpan.Zero, () => Leave(_connection));
    }

    private void Connect(Machine machine)
    {
        Machine = machine;
        var connection = _connection = new(
            _queue, machine.Process!, _history.NextConnection(), machine.Clock.NowMs, Delay, _levels);
        connection.Received = OnReceived;
        connection.Broken = () => Leave(connection);
        Watch(connection, machine.Process!);
    }

    private void Watch(Connection connection, NodeProcess process) => _queue.After(Silence, () =>
    {
        if (connection != _connection)
            return;
        if (process.Lifetime.PausedUntil > _queue.Now)
            Leave(connection);
        else
            Watch(connection, process);
    });

    private void SendOutput()
    {
        if (_connection is not { } connection)
            return;
        var output = new ArrayBufferWriter<byte>();
        while (_session.TryTakeOutput(output))
            continue;
        if (output.WrittenCount == 0)
            return;
        if (_troubles < 3 && _random.Next(TroubleRarity) == 0)
        {
            _troubles++;
            _nextDelay = TimeSpan.FromMilliseconds(_random.Next(2) * _random.Next(3_000));
            Troubled?.Invoke(_queue.Now + _nextDelay);
            _queue.After(TimeSpan.FromMicroseconds(_random.Next(5_000)), () => Leave(connection));
        }
        connection.Send(output.WrittenMemory);
    }

    private void OnReceived(byte[] bytes)
    {
        var connection = _connection;
        for (var rest = bytes.AsSpan(); !rest.IsEmpty;)
        {
            var room = _session.GetInput().Span;
            var count = Math.Min(room.Length, rest.Length);
            rest[..count].CopyTo(room);
            _session.OnInput(count);
            rest = rest[count..];
        }
        while (_session.TakeReplies() is { IsEmpty: false } replies)
            _reader.Append(replies.Span);
        while (_reader.TryRead(out var reply))
            OnReply(reply);
        if (_session.Setback == Setback.None)
            SendOutput();
        else
            Leave(connection);
    }

    private void OnReply(Reply reply)
    {
        _waitsSince = _queue.Now;
        if (!_isHungUp)
        {
            Replied?.Invoke(reply);
            return;
        }
        Unread?.Invoke(reply);
        Unread = null;
        End();
    }

    // The node learns nothing of it, as if the cable had been pulled.
    private void Leave(Connection? connection)
    {
        if (connection is null || connection != _connection)
            return;
        _connection = null;
        connection.HangUp();
        var isNeeded = !_session.IsIdle || _session.State.IsWatching;
        if (isNeeded && _session.TryRestart())
            _queue.After(Pause * _random.NextDouble(), Reconnect);
        else
            End();
    }

    private void Reconnect()
    {
        if (IsBroken)
            return;
        var running = _cluster.Running.Where(m => m.Process!.Lifetime.PausedUntil <= _queue.Now).ToList();
        if (running.Count == 0)
        {
            _queue.After(Pause, Reconnect);
            return;
        }
        _session.WaitedMs = (long)(_queue.Now - _waitsSince).TotalMilliseconds;
        Connect(running[_random.Next(running.Count)]);
        SendOutput();
    }

    private void End()
    {
        if (IsBroken)
            return;
        IsBroken = true;
        _connection?.HangUp();
        _connection = null;
        if (_session.IsWithoutDoubt)
            Unread?.Invoke(null);
        Broken?.Invoke();
    }

    private TimeSpan Delay()
    {
        (var late, _nextDelay) = (_nextDelay, TimeSpan.Zero);
        return late + TimeSpan.FromMicroseconds(_random.Next(20, 500));
    }
}
