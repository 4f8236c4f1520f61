using KvStore.Backup;
using KvStore.Commands.Tests;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;

namespace KvStore.Cli.Tests.Backup;

/// <summary>Runs random commands and fuzzy snapshots. The model is a copy of what the replica showed.</summary>
public sealed class MomentPropertyTests : IDisposable
{
    private readonly TestStore _store = new(settings: new() { Durable = true, PatchedAboveBytes = 100 });
    private readonly TestHistory _history = new();
    private readonly List<LogItem> _chunks = [];
    private (LogPosition From, IReadOnlyList<LogItem> Claims)? _snapshot;
    private ulong _cursor;

    private Replica Replica => _store.Replica;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_moment_has_what_clients_saw_then(int run)
    {
        var random = new Random((TestSeed.Value * 2) + run);
        var (model, flushes) = (new Dictionary<long, string[]>(), new List<long>());
        _store.Serve();
        // A durable replica founds its database only once its clock reservation is synced.
        Log();
        Log();
        Replica.Ready.ShouldBeTrue();
        for (var step = 1; step <= 600; step++)
        {
            Log();
            StepSnapshot(random);
            Replica.Advance(Replica.NowMs + 5);
            if (random.Next(50) == 0)
                model[Replica.NowMs] = MomentContents.Of(Replica);
            Replica.Advance(Replica.NowMs + 5);
            if (step % 150 == 0)
            {
                model[Replica.NowMs] = MomentContents.Of(Replica);
                flushes.Add(Replica.NowMs);
            }
            var command = step % 300 == 0 ? "FLUSHALL" : step % 150 == 0 ? "FLUSHDB" : Command(random);
            _store.Send(command + "\n").ShouldNotContain("unknown");
            if (step % 70 == 0)
                Replica.Definitions.PutIndexes(($"i{step}", $"FT.CREATE i{step}")).ShouldBeNull();
        }
        Log();

        (await Timeline.ReadAsync([_history])).Flushes.Select(f => f.At.ToUnixTimeMilliseconds()).ShouldBe(flushes);
        model[flushes[0]].ShouldContain(line => line.Contains("FT.CREATE", StringComparison.Ordinal));
        model.Values.SelectMany(lines => lines).ShouldContain(line => line.Contains("ttt", StringComparison.Ordinal));
        _history.Files.Keys.ShouldContain(LogFormat.SnapshotName(2), StringComparer.Ordinal);
        foreach (var (momentMs, expected) in model)
        {
            var before = _history.BytesRead;
            (await MomentContents.RestoreAsync(momentMs, _history)).ShouldBe(expected);
            (_history.BytesRead - before).ShouldBeLessThan(2 * _history.Files.Values.Sum(file => file.Count));
        }
    }

    public void Dispose() => _store.Dispose();

    private static string Command(Random random)
    {
        var (k, n) = (random.Next(3), random.Next(1, 500));
        var any = $"{"shzljbx"[random.Next(7)]}{k}";
        var pairs = string.Join(' ', Enumerable.Range(n, random.Next(1, 200)).Select(i => $"{i} m{i}"));
        string[] commands =
        [
            $"SET s{k} {n} PX {n}", $"MULTI\nINCRBY a {n}\nDECRBY b {n}\nEXEC", $"HSET h{k} f {n} {pairs}",
            $"HPEXPIRE h{k} {n} FIELDS 1 f", $"ZADD z{k} {pairs}", $"ZREMRANGEBYSCORE z{k} 0 {n}", $"RPUSH l{k} {n} x",
            $"LPOP l{k}", $"JSON.SET j{k} $ '{{\"n\":1,\"t\":\"{new string('t', 500)}\"}}' NX",
            $"JSON.NUMINCRBY j{k} $.n {n}", $"SETBIT b{k} {n * 5_000} 1", $"XADD x{k} * n {n}", $"BF.ADD f {n}",
            $"DEL {any}", $"PEXPIRE {any} {n * 3}", $"PERSIST {any}", $"RENAME {any} r", $"MOVE {any} 1",
        ];
        return commands[random.Next(commands.Length)];
    }

    private void Log()
    {
        Replica.Persistence.ExtendClockReservation();
        Replica.Tick();
        Replica.Flush();
        foreach (var item in Replica.Outbox.Items.OfType<MutationsItem>())
        {
            while (Replica.Writes.FlushMarkers.TryTake(item.Message, out var marker))
                _history.At(Replica.NowMs, marker);
        }
        _history.At(Replica.NowMs, Replica.Outbox.Items);
        Replica.Outbox.Clear();
        Replica.Persistence.SyncStarting();
        Replica.Persistence.SyncDone();
        Replica.Persistence.SyncClaimed();
    }

    private void StepSnapshot(Random random)
    {
        if (random.Next(100) == 0)
            _history.Seal();
        if (_snapshot is null && random.Next(30) != 0)
            return;
        var (from, claims) = _snapshot ??= (_history.End, Replica.Persistence.BeginSnapshot());
        var chunk = Replica.Persistence.SnapshotChunk(ref _cursor, maxBytes: 4_000);
        _chunks.Add(chunk with { Records = chunk.Records.ToArray() });
        if (_cursor != 0)
            return;
        if (!Replica.Persistence.IsSnapshotVoid)
            _history.AddSnapshot(from, [.. _chunks, .. claims, new TimeItem(Replica.NowMs)]);
        _chunks.Clear();
        _snapshot = null;
    }
}
