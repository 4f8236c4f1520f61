using System.Buffers;
using System.Text;
using KvStore.Client;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Watching;
using KvStore.Core.Storage;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// A mirror that is fed only by KVWATCH ends equal to the database: the same keys and deadlines, and the versions of
/// their last writes. Its reader pauses and changes nodes at random.
/// </summary>
internal sealed class WatchesMissNothing : Invariant
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly List<Mirror> _mirrors = [];
    private readonly Random _random;

    public WatchesMissNothing(RunView view)
        : base(view)
    {
        _random = new((int)view.Plan.Seed);
        if (!Applies)
            return;
        // One reader keeps up. The others fall behind, so that later writes do not hide what they miss.
        foreach (var pauseMs in (int[])[100, 3_000, 15_000])
        {
            var mirror = new Mirror(pauseMs);
            _mirrors.Add(mirror);
            Pause(mirror);
        }
    }

    /// <inheritdoc/>
    public override string Name => "watches miss nothing";

    /// <inheritdoc/>
    public override bool Applies => View.Plan is { HasWatchers: true, Durability: not null };

    /// <inheritdoc/>
    public override bool NeedsRest => true;

    /// <inheritdoc/>
    public override string? WhatIsUnsettled()
    {
        // A reader rests while it is right, so that the cluster can become quiet.
        foreach (var mirror in _mirrors)
            mirror.IsResting = DifferenceOf(mirror) is null;
        return _mirrors.Select(DifferenceOf).FirstOrDefault(static difference => difference is not null);
    }

    /// <inheritdoc/>
    public override void AtEnd()
    {
        if (WhatIsUnsettled() is { } difference)
            Fail(difference);
        Checked();
    }

    private string? DifferenceOf(Mirror mirror)
    {
        var extra = new Dictionary<string, (ulong Version, long ExpiresAtMs)>(mirror.Keys, StringComparer.Ordinal);
        foreach (var replica in View.Recovered.Select(static m => m.Process!.Replica!).Where(static r => r.Ready))
        {
            var (names, keyspace) = (new WatchedNames(0, []), new ReplicaViews(replica).Databases[0]);
            replica.Data.VisitKeys(0, ref names);
            foreach (var key in names.Keys)
            {
                var text = Encoding.Latin1.GetString(key);
                var version = replica.Data.NewestVersion(new StorageKey(0, key).ToArray()).Clock;
                keyspace.TryGetExpiry(key, out var expiresAtMs);
                // A collection's version falls when the tombstone of a member is collected.
                if (!mirror.Keys.TryGetValue(text, out var copy) || copy.ExpiresAtMs != expiresAtMs
                    || (keyspace.TypeOf(key) == KeyType.String ? copy.Version != version : copy.Version < version))
                    return $"a watch's mirror has {text} as {copy}, not {(version, expiresAtMs)}; {mirror.Last}";
                extra.Remove(text);
            }
        }
        return extra.Where(key => key.Value.ExpiresAtMs == 0 || key.Value.ExpiresAtMs > View.LatestClockMs)
            .Select(key => $"a watch's mirror still has {key}; {mirror.Last}").FirstOrDefault();
    }

    private void Pause(Mirror mirror) =>
        View.Queue.After(TimeSpan.FromMilliseconds(1 + _random.Next(mirror.PauseMs)), () => Ask(mirror));

    private void Ask(Mirror mirror)
    {
        if (mirror.IsResting || _random.Next(4) == 0)
            mirror.Connection?.HangUp();
        var machines = View.Recovered.Where(static machine => !machine.IsSpare).ToList();
        if (mirror.IsResting || machines.Count == 0)
        {
            Pause(mirror);
            return;
        }
        if (mirror.Connection is not { IsBroken: false } connection)
        {
            var machine = machines[_random.Next(machines.Count)];
            mirror.Connection = connection = new(
                View.Queue, machine.Process!, View.History.NextConnection(), machine.Clock.NowMs,
                static () => TimeSpan.FromMicroseconds(100));
        }
        var isAnswered = false;
        connection.Replied = reply =>
        {
            isAnswered = true;
            Apply(mirror, reply);
            Pause(mirror);
        };
        View.Queue.After(Patience, () =>
        {
            if (isAnswered)
                return;
            connection.HangUp();
            Pause(mirror);
        });
        var output = new ArrayBufferWriter<byte>();
        string[] command = ["KVWATCH", "", mirror.Cursor, "BLOCK", "300"];
        RequestWriter.Write(output, [.. command.Select(Encoding.UTF8.GetBytes)]);
        connection.Send(output.WrittenMemory);
    }

    private void Apply(Mirror mirror, Reply reply)
    {
        mirror.Last = reply.IsError ? reply.ToString().Split(' ')[0] : reply.Items[1].Value.ToString();
        View.Coverage.Hit($"watch reply: {mirror.Last}");
        if (mirror.Last == "ERR" && !reply.ToString().Contains("may or may not", StringComparison.Ordinal)
            && !reply.ToString().Contains("needs protocol", StringComparison.Ordinal))
            Fail($"KVWATCH failed: {reply}");
        if (mirror.Last is "NOHISTORY" or "FLUSHED")
        {
            mirror.Cursor = "0";
            mirror.Keys.Clear();
        }
        if (reply.IsError)
            return;
        // Now and then the reader is interrupted in a page.
        var events = reply.Items[2].Items;
        var handled = _random.Next(5) == 0 ? _random.Next(events.Count) : events.Count;
        mirror.Cursor = reply.Items[handled < events.Count ? 4 : 0].Value.ToString();
        foreach (var fields in events.Take(handled).Select(static change => change.Items))
        {
            var key = Encoding.Latin1.GetString(fields[1].Bytes.Span);
            if (fields[0].Value == "deleted")
                mirror.Keys.Remove(key);
            else
                mirror.Keys[key] = ((ulong)(long)fields[2].Value, Math.Max(fields[3].Integer, 0));
        }
    }

    private sealed record Mirror(int PauseMs)
    {
        public Dictionary<string, (ulong Version, long ExpiresAtMs)> Keys { get; } = new(StringComparer.Ordinal);

        public string Cursor { get; set; } = "0";

        public string Last { get; set; } = "no reply";

        public Connection? Connection { get; set; }

        public bool IsResting { get; set; }
    }
}
