using KvStore.Actors.Remoting;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Peer;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Network;

/// <summary>
/// The network between machines. What is sent arrives after a time that is drawn, in order on each channel unless the
/// faults say otherwise, or not at all; a way may be cut in one direction or both, or clogged, so that everything on it
/// arrives late and at once.
/// </summary>
internal sealed class SimulatedNetwork(EventQueue queue, Random random, Trace trace)
{
    /// <summary>What may lie in a clogged way from one machine to another before more is refused.</summary>
    private const long MaxUnderWayBytes = 4 * 1024 * 1024;

    /// <summary>Of the messages of the store's own protocol.</summary>
    private const int StoreSerializerId = 6100;

    /// <summary>The kind under which the parts of a message are counted, except its first.</summary>
    public const string LaterParts = "/+";

    /// <summary>Of a message to a path: a store tells all others so, and nothing else sends any.</summary>
    private const string SelectionManifest = "SEL";

    private readonly Dictionary<string, long> _storeMessages = new(StringComparer.Ordinal);
    private readonly Dictionary<Address, SimulatedTransport> _listening = [];
    private readonly Dictionary<(string From, string To), Way> _ways = [];

    /// <summary>What it does at the moment.</summary>
    public LinkFaults Faults { get; set; } = LinkFaults.None;

    /// <summary>What became of the messages so far.</summary>
    public NetworkCounters Counters { get; } = new();

    /// <summary>Messages that stores have sent each other so far, by their kind.</summary>
    public IReadOnlyDictionary<string, long> StoreMessages() =>
        new Dictionary<string, long>(_storeMessages, StringComparer.Ordinal);

    /// <summary>Called for each message with the sending host, its size, and whether it is the store's.</summary>
    public Action<string, int, bool>? Sending { get; set; }

    /// <summary>Raised for each message between stores, with the two hosts and its manifest.</summary>
    public event Action<string, string, string>? StoreMessageSent;

    /// <summary>By host, the additional share of its incoming and outgoing messages that is lost.</summary>
    public Dictionary<string, double> LossAt { get; } = new(StringComparer.Ordinal);

    /// <summary>By host, the additional delay of those messages.</summary>
    public Dictionary<string, TimeSpan> DelayAt { get; } = new(StringComparer.Ordinal);

    /// <summary>By host, the bandwidth of each of its ways. The lower of both ends applies, if both have one.</summary>
    public Dictionary<string, int> BytesPerSecondAt { get; } = new(StringComparer.Ordinal);

    /// <summary>The time that the busiest way needs to send what it has been given.</summary>
    public TimeSpan LongestQueue =>
        _ways.Values.Select(static way => way.BusyUntil).Append(queue.Now).Max() - queue.Now;

    /// <summary>True while any way is cut.</summary>
    public bool IsCut => _ways.Values.Any(static way => way.IsCut);

    /// <summary>Makes the transport of one process.</summary>
    public ITransport Attach(TransportSettings settings, Lifetime process) =>
        new SimulatedTransport(this, settings, process);

    /// <summary>
    /// Nothing that is sent from one host to the other arrives any more, and what is under way is lost.
    /// </summary>
    public void Cut(string from, string to) => WayOf(from, to).CutSince ??= queue.Now;

    /// <summary>Since when nothing arrives from one host at the other; null if the way is open.</summary>
    public TimeSpan? CutSince(string from, string to) => _ways.GetValueOrDefault((from, to))?.CutSince;

    /// <summary>What is sent from one host to the other arrives again.</summary>
    public void Mend(string from, string to) => WayOf(from, to).CutSince = null;

    /// <summary>
    /// What is sent from one host to the other until then arrives only then, as behind a buffer that no reader empties.
    /// </summary>
    public void Clog(string from, string to, TimeSpan until) => WayOf(from, to).CloggedUntil = until;

    /// <summary>Every way is open again, and clear.</summary>
    public void MendAll()
    {
        foreach (var way in _ways.Values)
        {
            way.CutSince = null;
            way.CloggedUntil = TimeSpan.Zero;
        }
    }

    /// <summary>A machine opens new connections, whose messages do not wait for its earlier ones.</summary>
    public void Reconnect(string from)
    {
        foreach (var (_, way) in _ways.Where(pair => pair.Key.From == from))
            way.ForgetArrivals();
    }

    /// <summary>A process listens. One that did so before it at that address is not reached any more.</summary>
    internal void Listen(Address address, SimulatedTransport transport) => _listening[address] = transport;

    internal void Close(Address address, SimulatedTransport transport)
    {
        if (_listening.GetValueOrDefault(address) == transport)
            _listening.Remove(address);
    }

    internal WriteResult Send(SimulatedTransport from, SimulatedAssociation association, Frame frame)
    {
        var (source, target) = (from.Self.Address.Host!, association.Remote.Host!);
        var way = WayOf(source, target);
        if (way.UnderWayBytes > MaxUnderWayBytes)
        {
            Counters.Refused++;
            return WriteResult.BufferFull;
        }
        Counters.Sent++;
        var isOfStore = frame.SerializerId == StoreSerializerId || frame.Manifest == SelectionManifest;
        Sending?.Invoke(source, frame.Payload.Length, isOfStore);
        if (isOfStore)
        {
            var kind = frame.Manifest == "/" && PeerCodec.Decode(frame.Payload, "/") is MessagePart { Offset: > 0 }
                ? LaterParts
                : frame.Manifest;
            _storeMessages[kind] = _storeMessages.GetValueOrDefault(kind) + 1;
            StoreMessageSent?.Invoke(source, target, frame.Manifest);
        }
        if (random.NextDouble() < Faults.Loss + LossAt.GetValueOrDefault(source) + LossAt.GetValueOrDefault(target))
        {
            Counters.Lost++;
            return WriteResult.Queued;
        }
        Carry(from, association, frame, way);
        if (frame.Channel == Channel.Data && random.NextDouble() < Faults.Duplication)
        {
            Counters.Duplicated++;
            var delay = Faults.MaxDuplicateDelay;
            if (delay == TimeSpan.Zero)
                Carry(from, association, frame, way);
            else
                queue.After(delay * random.NextDouble(), () => Carry(from, association, frame, way), from.Process);
        }
        return WriteResult.Queued;
    }

    private void Carry(SimulatedTransport from, SimulatedAssociation association, Frame frame, Way way)
    {
        var arrival = queue.Now + Delay()
            + DelayAt.GetValueOrDefault(from.Self.Address.Host!) + DelayAt.GetValueOrDefault(association.Remote.Host!);
        if (arrival < way.CloggedUntil)
        {
            Counters.Clogged++;
            arrival = way.CloggedUntil;
        }
        ref var last = ref way.LastArrival(frame.Channel);
        if (frame.Channel == Channel.Data && random.NextDouble() < Faults.Reordering)
            Counters.Reordered++;
        else
            last = arrival = arrival > last ? arrival : last;
        arrival = Transmit(way, frame, from.Self.Address.Host!, association.Remote.Host!, arrival);
        way.UnderWayBytes += frame.Payload.Length;
        // A process that listens there later is not the one that this connection was to.
        var to = _listening.GetValueOrDefault(association.Remote);
        queue.After(arrival - queue.Now, () =>
        {
            way.UnderWayBytes -= frame.Payload.Length;
            Arrive(from, association, frame, way, to);
        });
    }

    // As on the real transport, the control channel and the store's signs of life overtake the data.
    private TimeSpan Transmit(Way way, Frame frame, string source, string target, TimeSpan arrival)
    {
        var rate = Math.Min(BytesPerSecondAt.GetValueOrDefault(source), BytesPerSecondAt.GetValueOrDefault(target));
        if (rate == 0 || frame.Channel != Channel.Data
            || frame.Manifest is SelectionManifest or "S" or "c" or "b" or "d" or "h")
            return arrival;
        var start = arrival > way.BusyUntil ? arrival : way.BusyUntil;
        return way.BusyUntil = start + TimeSpan.FromSeconds((double)frame.Payload.Length / rate);
    }

    private void Arrive(
        SimulatedTransport from, SimulatedAssociation association, Frame frame, Way way, SimulatedTransport? to)
    {
        if (way.IsCut)
        {
            Counters.Cut++;
            return;
        }
        if (to is null || _listening.GetValueOrDefault(association.Remote) != to || !to.Process.IsAlive)
        {
            Counters.Unreachable++;
            if (from.Process.IsAlive)
                from.OnUnreachable(association);
            return;
        }
        // A paused process has not read its sockets yet.
        if (to.Process.PausedUntil > queue.Now)
        {
            queue.After(to.Process.PausedUntil - queue.Now, () => to.OnArrived(from, association, frame), to.Process);
            return;
        }
        Counters.Delivered++;
        trace.Note(TraceKind.Frame, from.Self.Uid, to.Self.Uid, frame.Payload.Length);
        if (trace.ShowsFrames)
            trace.Say(to.Self.Address.Host!, $"<- {from.Self.Address.Host} {frame.Describe()}");
        to.OnArrived(from, association, frame);
    }

    private TimeSpan Delay() => Faults.MinDelay + (Faults.MeanDelay * -Math.Log(1 - random.NextDouble()));

    private Way WayOf(string from, string to)
    {
        if (!_ways.TryGetValue((from, to), out var way))
            _ways.Add((from, to), way = new Way());
        return way;
    }

    private sealed class Way
    {
        private TimeSpan _lastData;
        private TimeSpan _lastControl;

        public TimeSpan? CutSince { get; set; }

        public bool IsCut => CutSince is not null;

        public TimeSpan CloggedUntil { get; set; }

        public TimeSpan BusyUntil { get; set; }

        public long UnderWayBytes { get; set; }

        public ref TimeSpan LastArrival(Channel channel) =>
            ref channel == Channel.Data ? ref _lastData : ref _lastControl;

        public void ForgetArrivals() => (_lastData, _lastControl) = (TimeSpan.Zero, TimeSpan.Zero);
    }
}

/// <summary>What became of messages.</summary>
internal sealed class NetworkCounters
{
    public long Sent { get; set; }

    public long Delivered { get; set; }

    public long Lost { get; set; }

    public long Duplicated { get; set; }

    public long Reordered { get; set; }

    public long Clogged { get; set; }

    /// <summary>Lost since the way was cut.</summary>
    public long Cut { get; set; }

    /// <summary>No process was there to take it.</summary>
    public long Unreachable { get; set; }

    /// <summary>Not taken, since too much was under way.</summary>
    public long Refused { get; set; }
}
