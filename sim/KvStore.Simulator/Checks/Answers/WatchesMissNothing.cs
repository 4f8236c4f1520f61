using System.Buffers;
using System.Text;
using KvStore.Client;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Watching;
using KvStore.Core.Storage;
using KvStore.Serving.Views;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// A mirror that is fed only by KVWATCH ends equal to the database: the same keys and deadlines, and the versions of
/// their last writes. Its reader pauses and changes nodes at random.
/// </summary>
internal sealed class WatchesMissNothing : Invariant
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly List<Mirror> _mirrors = [];
    private readonly HashSet<(string Key, ulong Clock)> _memberDeletions = [];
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

    private IEnumerable<Replica> Replicas =>
        View.Recovered.Select(static m => m.Process!.Replica!).Where(static r => r.Ready);

    /// <inheritdoc/>
    public override void OnAccepted(Written written)
    {
        var name = StorageKey.Parse(Encoding.Latin1.GetBytes(written.Key));
        if (name.IsMember && written.Kind == RecordKind.Deleted)
            _memberDeletions.Add((Encoding.Latin1.GetString(name.Key), written.Version.Clock));
    }

    /// <inheritdoc/>
    public override string? WhatIsUnsettled()
    {
        var database = Database();
        // A reader rests while it is right, so that the cluster can become quiet.
        foreach (var mirror in _mirrors)
            mirror.IsResting = DifferenceOf(mirror, database) is null;
        return _mirrors.Find(static mirror => !mirror.IsResting) is { } wrong ? DifferenceOf(wrong, database) : null;
    }

    /// <inheritdoc/>
    public override void AtEnd()
    {
        if (WhatIsUnsettled() is { } difference)
            Fail(difference);
        Checked();
    }

    private Dictionary<string, Stored> Database()
    {
        var keys = new Dictionary<string, Stored>(StringComparer.Ordinal);
        foreach (var replica in Replicas)
        {
            var (names, keyspace) = (new WatchedNames(0, []), new ReplicaViews(replica).Databases[0]);
            replica.Data.VisitKeys(0, ref names);
            // A replica would report these reads to its peers.
            replica.Data.IgnoresUses = true;
            foreach (var key in names.Keys)
            {
                var text = Encoding.Latin1.GetString(key);
                var version = replica.Data.NewestVersion(new StorageKey(0, key).ToArray()).Clock;
                keyspace.TryGetExpiry(key, out var expiresAtMs);
                // A collection's version falls when a replica forgets a deleted member, and not all of them do.
                if (!keys.TryGetValue(text, out var other) || version < other.Version)
                    keys[text] = new(version, expiresAtMs, keyspace.TypeOf(key) == KeyType.String);
            }
            replica.Data.IgnoresUses = false;
        }
        return keys;
    }

    private string? DifferenceOf(Mirror mirror, Dictionary<string, Stored> database)
    {
        foreach (var (key, stored) in database)
        {
            // A string's last write may be the deletion of a member, by a node that still had a collection there.
            if (!mirror.Keys.TryGetValue(key, out var copy) || copy.ExpiresAtMs != stored.ExpiresAtMs
                || copy.Version < stored.Version
                || (stored.IsString && copy.Version > stored.Version
                    && !_memberDeletions.Contains((key, copy.Version))))
                return $"a watch's mirror has {key} as {copy?.ToString() ?? "absent"}, not {stored}; {mirror.Last}";
        }
        return mirror.Keys.Where(key => !database.ContainsKey(key.Key) && key.Value.IsLiveAt(View.LatestClockMs))
            .Select(key => $"a watch's mirror still has {key}; {mirror.Last}").FirstOrDefault();
    }

    // Stands for the reader's HPEXPIRETIME after an event: a hash ends with its last field.
    private long EmptyAtMs(byte[] key, ulong version)
    {
        var name = new StorageKey(0, key).ToArray();
        if (Replicas.FirstOrDefault(r => r.Data.Live.HasFieldDeadlines(name)
            && r.Data.NewestVersion(name).Clock == version) is not { } replica)
            return long.MaxValue;
        (var lastMs, replica.Data.IgnoresUses) = (0L, true);
        // Only the names, because reading a cold value may fail.
        for (var field = NodeInspection.KeyspaceOf(replica).Members(name, 0, out _).GetEnumerator(); field.MoveNext();)
        {
            var member = new StorageKey(0, key, KeyType.Hash, field.Name).ToArray();
            var deadlineMs = replica.Data.Live.FieldDeadlineOf(member);
            lastMs = Math.Max(lastMs, deadlineMs == 0 ? long.MaxValue : deadlineMs);
        }
        replica.Data.IgnoresUses = false;
        return lastMs;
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
        if (mirror.Last == "ERR" && !reply.ToString().Contains("may or may not", StringComparison.Ordinal))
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
            var (name, version) = (fields[1].Bytes.ToArray(), (ulong)(long)fields[2].Value);
            var key = Encoding.Latin1.GetString(name);
            if (fields[0].Value == "deleted")
                mirror.Keys.Remove(key);
            else
                mirror.Keys[key] = new(version, Math.Max(fields[3].Integer, 0), EmptyAtMs(name, version));
        }
    }

    private sealed record Stored(ulong Version, long ExpiresAtMs, bool IsString);

    private sealed record Copy(ulong Version, long ExpiresAtMs, long EmptyAtMs)
    {
        public bool IsLiveAt(long nowMs) => (ExpiresAtMs == 0 || ExpiresAtMs > nowMs) && EmptyAtMs > nowMs;
    }

    private sealed record Mirror(int PauseMs)
    {
        public Dictionary<string, Copy> Keys { get; } = new(StringComparer.Ordinal);

        public string Cursor { get; set; } = "0";

        public string Last { get; set; } = "no reply";

        public Connection? Connection { get; set; }

        public bool IsResting { get; set; }
    }
}
