using System.Diagnostics;
using Akka.Actor;

namespace KvStore.Persistence.Bench;

/// <summary>One row of the table: a journal and a kind of event.</summary>
internal sealed class Case(string journal, ActorSystem system, bool isTagged)
{
    public const int Actors = 100;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static int _turns;

    private readonly List<double> _rates = [];
    private readonly List<double> _latenciesMs = [];

    /// <summary>Lets new actors write, and then checks that each replays exactly its acknowledged events.</summary>
    public async Task RunAsync(TimeSpan duration, bool isWarmUp)
    {
        var turn = ++_turns;
        var writers = Start(turn);
        await AskAsync<int>(writers, new CountReplayed(), Patience);

        var watch = Stopwatch.StartNew();
        using var until = new CancellationTokenSource(duration);
        var written = await AskAsync<double[]>(writers, new Write(isTagged, until.Token), duration + Patience);
        watch.Stop();

        var readers = Start(turn);
        var replayed = await AskAsync<int>(readers, new CountReplayed(), Patience);
        if (!replayed.SequenceEqual(written.Select(static latencies => latencies.Length)))
            throw new InvalidDataException($"{journal} did not replay as many events as it acknowledged.");
        await Task.WhenAll(writers.Concat(readers).Select(static actor => actor.GracefulStop(Patience)));

        if (isWarmUp)
            return;
        _rates.Add(replayed.Sum() / watch.Elapsed.TotalSeconds);
        _latenciesMs.AddRange(written.SelectMany(static latencies => latencies));
    }

    public override string ToString() =>
        $"| {journal} | {(isTagged ? 1 : 0)} | {Percentile(_rates, 50):N0} | {_rates.Min():N0} to {_rates.Max():N0} "
        + $"| {Percentile(_latenciesMs, 50):F1} | {Percentile(_latenciesMs, 99):F1} | {_latenciesMs.Count:N0} |";

    private static double Percentile(List<double> values, long percent) =>
        values.Order().ElementAt((int)(values.Count * percent / 100));

    private static Task<T[]> AskAsync<T>(IActorRef[] actors, object message, TimeSpan timeout) =>
        Task.WhenAll(actors.Select(actor => actor.Ask<T>(message, timeout)));

    private IActorRef[] Start(int turn) =>
        [.. Enumerable.Range(0, Actors).Select(i => system.ActorOf(Props.Create<Writer>($"writer-{turn}-{i}")))];
}
