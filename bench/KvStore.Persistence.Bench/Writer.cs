using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace KvStore.Persistence.Bench;

/// <summary>Asks for one event after another until the token is cancelled. The answer is their latencies.</summary>
internal sealed record Write(bool IsTagged, CancellationToken Until);

/// <summary>Asks how many events were replayed.</summary>
internal sealed record CountReplayed;

/// <summary>Has one event in flight. Events are byte arrays, so that no serializer hides the journal's cost.</summary>
internal sealed class Writer : ReceivePersistentActor
{
    public const int EventBytes = 100;

    private readonly List<double> _latenciesMs = [];
    private int _replayed;

    public Writer(string persistenceId)
    {
        PersistenceId = persistenceId;
        Recover<byte[]>(payload =>
        {
            if (BitConverter.ToInt32(payload) != _replayed++)
                throw new InvalidDataException($"Event {_replayed} of {persistenceId} is out of order.");
        });
        Command<CountReplayed>(_ => Sender.Tell(_replayed));
        Command<Write>(OnWrite);
    }

    public override string PersistenceId { get; }

    public override Recovery Recovery => new(SnapshotSelectionCriteria.None);

    private void OnWrite(Write write)
    {
        if (write.Until.IsCancellationRequested)
        {
            Sender.Tell(_latenciesMs.ToArray());
            return;
        }
        var payload = new byte[EventBytes];
        Random.Shared.NextBytes(payload);
        BitConverter.TryWriteBytes(payload, _latenciesMs.Count);
        var began = Stopwatch.GetTimestamp();
        Persist<object>(write.IsTagged ? new Tagged(payload, ["bench"]) : payload, _ =>
        {
            _latenciesMs.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            Self.Forward(write);
        });
    }
}
